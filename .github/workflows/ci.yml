name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    # .ci/servers needs Debian's packages and root. The init process reaps the programs that tests kill.
    container:
      image: node:26-bookworm
      options: --init --shm-size 2g
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      # The checkout belongs to the runner's user, and tests clone it as root.
      - run: git config --system --add safe.directory '*'
      # The test of the oldest supported Node gets that release from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run
