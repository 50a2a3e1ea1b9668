# Runs the parts of .ci/run that work on GitHub's own runners, each as a job. test/machines needs Debian 12, root, and control groups of
# version 1, which these runners lack. So that job is off until the repository's variable CI_RUNNER has the label of such a machine.
# The slow tests use Node.js 24, which the packages carry. The others use the oldest version that gets security fixes.
name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      # The linter compares the list of long functions with its earlier versions.
      - uses: actions/checkout@v4
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v4
        with: { node-version: 22, cache: npm }
      - run: npm run setup
      - run: npm run lint
      - run: npm run format:check
      - run: npm run types
      - run: npm run deadcode

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-node@v4
        with: { node-version: 22, cache: npm }
      - run: npm test

  laptops:
    name: ${{ matrix.system }}
    strategy:
      fail-fast: false
      matrix:
        system: [macos, windows]
    runs-on: ${{ matrix.system }}-latest
    timeout-minutes: 40
    defaults:
      # PowerShell would drop the `--` of npm.
      run: { shell: bash }
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-node@v4
        with: { node-version: 22, cache: npm }
      - run: npm start -- --help
      - run: npx vedette scenario run scenarios/leader-crash.yaml
      - run: npm test -- cli/${{ matrix.system }}.test.ts
      - run: npm test
        if: ${{ !cancelled() }}

  slow:
    name: slow (${{ matrix.folders }})
    strategy:
      fail-fast: false
      matrix:
        folders:
          - test/browser/ test/grafana/
          - test/compatibility/ test/install/ test/upgrade/
          - test/contract/ test/redis/ test/unit/
          - test/integration/
          - test/kubernetes/ test/prometheus/
          - test/sim/
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    # The tests install Debian 12's programs as root. Some make namespaces, and some wait until an orphaned process is gone.
    container:
      image: node:24-bookworm
      options: --privileged --init
    steps:
      # The upgrade tests build earlier releases.
      - uses: actions/checkout@v4
        with: { fetch-depth: 0, persist-credentials: false }
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2
        if: contains(matrix.folders, 'kubernetes') || contains(matrix.folders, 'integration')
        with: { init-shell: none }
      - run: npm test -- --retry --level=slow ${{ matrix.folders }}

  machines:
    # A pull request must not run as root on your own machine.
    if: vars.CI_RUNNER != '' && github.event_name != 'pull_request'
    runs-on: ${{ vars.CI_RUNNER }}
    timeout-minutes: 60
    steps:
      # The files of the last run belong to root.
      - run: sudo chown -R "$(id -u)" .
      - uses: actions/checkout@v4
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v4
        with: { node-version: 24 }
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: sudo git config --global --add safe.directory "$PWD"
      - run: sudo env "PATH=$PATH" npm test -- --retry --level=slow test/machines/
