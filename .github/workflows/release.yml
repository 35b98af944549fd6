name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: read
      # JSR and npm authenticate this workflow by its OpenID Connect token.
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      # Trusted publishing needs a runner that GitHub hosts, Node 22.14 and npm 11.5.1, or later versions.
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm run release -- --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
