name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        command:
          - npm test -- --suite all
          - npm test -- --suite all --runtime deno
          - npm test -- --suite all --runtime bun
          - npm run sim:mutants
    runs-on: ubuntu-latest
    # .ci/servers needs Debian's packages and root. The init process reaps the programs that tests kill.
    container:
      image: node:26-bookworm
      options: --init --shm-size 2g
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      # The checkout belongs to the runner's user, and tests clone it as root.
      - run: git config --system --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/servers >> "$GITHUB_PATH"
      - run: npm run check
      - run: ${{ matrix.command }}

  # Users get the newest Effect that the peer range allows, whatever the lock file says.
  newest-effect:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: .ci/newest-effect
      - run: npm test -- --suite quick

  # The test suites need Linux. This job checks only what a new user runs first on the other systems.
  smoke:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        # PowerShell would consume the `--` before npm sees it.
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm run demo
      - run: npm test -- test/repository/readme
        if: ${{ !cancelled() }}
