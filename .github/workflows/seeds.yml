# CI repeats the same seeds of the simulators. This tries new ones each night, and keeps the smallest run of each failure.
# docs/testing.md says what to do with one.
name: New seeds
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  seeds:
    name: ${{ matrix.simulator }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { simulator: raft-groups, seeds: 20000, flags: "" }
          - { simulator: random-lives, seeds: 2000, flags: --world --shrink-runs=100 }
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-node@v4
        with: { node-version: 24, cache: npm }
      - run: npm run setup -- program native
      # The number of the run gives it seeds that no earlier run had. A repeated run has the same ones.
      - name: Run the seeds
        timeout-minutes: 120
        run: |
          first=$((GITHUB_RUN_NUMBER * ${{ matrix.seeds }}))
          bin/vedette scenario fuzz ${{ matrix.flags }} --seeds "$first..$((first + ${{ matrix.seeds }} - 1))" --out failures
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: ${{ matrix.simulator }}
          path: failures
          retention-days: 90
