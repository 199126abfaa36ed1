# SPDX-License-Identifier: Apache-2.0
# Runs ./check and the stages of ./check deep on each change, as parallel jobs. Once all have passed, a tag also builds
# the release and the image, and keeps them as artifacts of the run.
name: check
on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.stage }} on Debian ${{ matrix.debian }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        # The formatters and the recorded instruction counts are those of Debian 12.
        debian: [12]
        stage: [check, release, alone, asan, tsan, sim, tidy, model, sdks, live]
        include:
          - {debian: 13, stage: check}
    container:
      image: debian:${{ matrix.debian }}
      # Tests wait until orphaned processes are gone, so process 1 must reap them.
      # Others make namespaces and mounts, or trace processes.
      options: --init --shm-size 2g --privileged
    steps:
      - name: Install git, without which the checkout is no clone
        run: |
          apt-get update
          apt-get install -y --no-install-recommends git ca-certificates
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Randomize only 28 address bits, because sanitizers may crash with 32
        run: echo 28 >/proc/sys/vm/mmap_rnd_bits
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: ./check ${{ matrix.stage }}
        env:
          TIDEMARK_WERROR: ${{ matrix.debian == 12 && 'ON' || 'OFF' }}
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ matrix.stage }}-debian-${{ matrix.debian }}
          path: build/check

  release:
    if: github.ref_type == 'tag'
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: debian:12
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/toolchain
      - run: chaos/package/release.sh "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: build/dist
          if-no-files-found: error

  image:
    if: github.ref_type == 'tag'
    needs: check
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    steps:
      - uses: actions/checkout@v5
      - name: Build the image, and run a scenario in it
        run: |
          image=tidemark:${GITHUB_REF_NAME#v}
          docker build --tag "$image" .
          docker run --rm "$image" chaos run disk-full
          docker save --output image.tar "$image"
      - uses: actions/upload-artifact@v6
        with:
          name: image-${{ runner.arch }}
          path: image.tar
          if-no-files-found: error
