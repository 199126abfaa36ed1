# SPDX-License-Identifier: Apache-2.0
# Runs ./check on each change. A tag also builds the release and the image, and keeps them as artifacts of the run.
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
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
    container:
      image: debian:${{ matrix.debian }}
      # Tests wait until orphaned processes are gone, so process 1 must reap them.
      options: --init --shm-size 2g
    steps:
      - name: Install git, without which the checkout is no clone
        run: |
          apt-get update
          apt-get install -y --no-install-recommends git ca-certificates
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: ./check
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs-debian-${{ matrix.debian }}
          path: build/check

  release:
    if: github.ref_type == 'tag'
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: debian:12
    steps:
      - uses: actions/checkout@v5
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
