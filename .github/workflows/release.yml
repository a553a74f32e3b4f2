# Publishes the packages of a tag vVERSION, with their checksums and the install script, once all tests pass.
name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions: {}

jobs:
  ci:
    permissions:
      contents: read
    uses: ./.github/workflows/ci.yml

  long:
    permissions:
      contents: read
    uses: ./.github/workflows/long.yml

  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
    # The programs need a glibc that is as new as the one that they were linked with.
    container: debian:12
    steps:
      - name: Install the build tools
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git libicu72 xz-utils
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          # The lock files fit only this SDK.
          global-json-file: .github/global.json
      - name: Check that the tag is the version
        run: grep -F "<Version>${GITHUB_REF_NAME#v}</Version>" Directory.Build.props
      - name: Build
        run: |
          git config --global --add safe.directory "$PWD"
          for target in x64 arm64 macos; do ./package "$target"; done
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: artifacts/packages
          if-no-files-found: error

  try:
    needs: package
    strategy:
      matrix:
        system: [ubuntu-24.04, ubuntu-24.04-arm, macos-15]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 15
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - name: Install skep, and start it
        run: sh install skep && skep --version

  publish:
    needs: [ci, long, try]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check SHA256SUMS
          from="$GITHUB_SERVER_URL/$GH_REPO/releases/download/$GITHUB_REF_NAME"
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag --title "Skep ${GITHUB_REF_NAME#v}" --notes "Install:

              curl -fsSL $from/install | sudo sh -s -- --from $from

          See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
