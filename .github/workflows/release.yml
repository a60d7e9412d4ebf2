# A version tag, such as v0.17.0, becomes a release with the packages of make dist.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  packages:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    permissions:
      contents: write # to create the release
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
          cache: false
      - name: Check that the tag is the programs' version
        run: grep -Fx "const Version = \"${GITHUB_REF_NAME#v}\"" transport/api/release/release.go
      - run: make dist
      - name: Test the deb
        run: |
          sudo apt-get install -qy ./dist/holdline_*_amd64.deb
          linkd dev --drill
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "Holdline ${GITHUB_REF_NAME#v}" \
            --notes "Read the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md) before you upgrade." \
            dist/*.deb dist/*.rpm dist/*.tar.gz dist/SHA256SUMS
