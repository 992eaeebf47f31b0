# Publishes a tag of scripts/release. docs/contributing/releasing.md lists the settings it needs.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  test:
    strategy:
      matrix:
        command:
          - .ci/run
          - .ci/run --oldest
    uses: ./.github/workflows/test.yml
    with:
      command: ${{ matrix.command }}

  build:
    runs-on: ubuntu-24.04
    container: python:3.14-bookworm
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: scripts/release --build-only "${GITHUB_REF_NAME#v}" && mv dist/* packages
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: packages
          if-no-files-found: error
      - run: scripts/docs
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site
          retention-days: 30 # publishing may wait for an approval

  build-image:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: |
          docker build --tag zmqchat --file docs/deploy/Dockerfile \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          docker run --rm zmqchat --version
          docker save --output image.tar zmqchat
      - uses: actions/upload-artifact@v7
        with:
          name: image
          path: image.tar

  # Only the following jobs may publish, and they run none of the project's code.
  publish-packages:
    needs: [test, build, build-image]
    runs-on: ubuntu-24.04
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
      - run: mkdir dist && mv zmqchat-[0-9]* dist # not the npm package, zmqchat-client
      - uses: pypa/gh-action-pypi-publish@release/v1

  publish-release:
    needs: publish-packages
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
      - env:
          GH_TOKEN: ${{ github.token }}
        run: |
          sha256sum --check SHA256SUMS
          changelog=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md
          gh release create "$GITHUB_REF_NAME" ./* --repo "$GITHUB_REPOSITORY" --verify-tag \
            --title "zmqchat ${GITHUB_REF_NAME#v}" --notes "See the [changelog]($changelog)."

  publish-image:
    needs: publish-packages
    runs-on: ubuntu-24.04
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: image
      - env:
          REGISTRY: ${{ vars.IMAGE_REGISTRY }}
          TOKEN: ${{ github.token }}
        run: |
          image=${REGISTRY:?set the variable IMAGE_REGISTRY}/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          docker load --input image.tar
          docker tag zmqchat "$image"
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          docker push "$image"

  publish-manual:
    needs: publish-packages
    runs-on: ubuntu-24.04
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    permissions:
      id-token: write
      pages: write
    steps:
      - id: pages
        uses: actions/deploy-pages@v5
