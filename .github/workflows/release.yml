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
      # Trusted publishing needs a runner that GitHub hosts.
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm run release -- --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"

  # This job doesn't depend on the registries, so that a release has its tarball even if an upload has failed.
  tarball:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm run build -- --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" && npm pack ./dist
      - run: |
          gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md."
          gh release upload "$GITHUB_REF_NAME" sworm-sworm-*.tgz --clobber
        env:
          GH_TOKEN: ${{ github.token }}
