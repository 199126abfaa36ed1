# SPDX-License-Identifier: Apache-2.0
# A campaign on GitHub Actions. It takes the archive of Tidemark from tools/ in your repository.
# The job `merge` also runs when a shard has failed, and then names that shard.
name: campaign
on: [workflow_dispatch]
jobs:
  shards:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        shard: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]
    steps:
      - uses: actions/checkout@v7
      - name: Run a shard
        run: |
          tar -xf tools/tidemark-*.tar.gz --strip-components=1 -C "$RUNNER_TEMP"
          "$RUNNER_TEMP/bin/tidemark" chaos run loss.yaml --repeat 1000 --out campaign --quiet \
            --shard ${{ strategy.job-index }}/${{ strategy.job-total }}
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: shard-${{ strategy.job-index }}
          path: campaign
          overwrite: true
  merge:
    runs-on: ubuntu-24.04
    needs: shards
    if: ${{ !cancelled() }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          pattern: shard-*
          path: campaign
      - name: Give the verdict
        run: |
          tar -xf tools/tidemark-*.tar.gz --strip-components=1 -C "$RUNNER_TEMP"
          "$RUNNER_TEMP/bin/tidemark" merge campaign
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: campaign
          path: campaign
          overwrite: true
