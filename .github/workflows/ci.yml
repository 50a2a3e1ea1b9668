# Runs .ci/run. The slow tests need Debian 12, root, and control groups of version 1, which GitHub's own runners lack.
# So set the repository's variable CI_RUNNER to the label of such a machine. Without it, those tests fail.
name: CI
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  ci:
    runs-on: ${{ vars.CI_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 100
    steps:
      # The upgrade tests build earlier releases.
      - uses: actions/checkout@v4
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v4
        with: { node-version: 22 }
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo git config --global --add safe.directory "$PWD"
      - run: sudo env "PATH=$PATH" .ci/run
