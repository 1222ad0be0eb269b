name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  build:
    name: Build and check
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: debian:12
      # The checks create network namespaces and mounts, boot systemd, and leave orphaned processes to be reaped.
      options: --privileged --init
    env:
      ACTORBROKER_RUNTIMES: linux-arm64 osx-arm64 win-x64
      DEBFULLNAME: ${{ vars.DEBFULLNAME }}
      DEBEMAIL: ${{ vars.DEBEMAIL }}
    steps:
      - name: Install what the checkout and the SDK need
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates curl git libicu72 procps zip
          git config --global --add safe.directory '*'
      - uses: actions/checkout@v4
        with:
          # The upgrades build the last release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 26.15.1
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-version: 2.9.0-0
          init-shell: none
      - name: Check that the tag names this version
        run: |
          version="$(DOTNET_NOLOGO=1 dotnet msbuild src/ActorBroker.Node -getProperty:Version)"
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but Directory.Build.props has $version. Change the version, or use the tag v$version."
            exit 1
          fi
      - run: .ci/full gate release
      # The files that were checked, not a second build.
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: artifacts/test-release
          if-no-files-found: error
          compression-level: 0
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: |
            artifacts/*.log
            artifacts/test-results

  attach:
    name: Attach to the release
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: |
          sha256sum --check --quiet SHA256SUMS
          zip -qr "actorbroker-${GITHUB_REF_NAME#v}-packages.zip" packages
          if ! gh release view "$GITHUB_REF_NAME"; then
            gh release create "$GITHUB_REF_NAME" --verify-tag --draft --title "ActorBroker ${GITHUB_REF_NAME#v}" \
              --notes 'docs/deployment.md describes these files, and docs/upgrade-notes.md says what an upgrade needs.'
          fi
          gh release upload "$GITHUB_REF_NAME" --clobber actorbroker[-_]* SHA256SUMS

  # Each step is skipped until the repository has its secret.
  publish:
    name: Publish to registries
    needs: attach
    runs-on: ubuntu-24.04
    env:
      HAS_NUGET_KEY: ${{ secrets.NUGET_API_KEY != '' }}
      HAS_REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD != '' }}
    steps:
      - if: env.HAS_NUGET_KEY == 'true' || env.HAS_REGISTRY_PASSWORD == 'true'
        uses: actions/download-artifact@v4
        with:
          name: release
      - name: NuGet packages
        if: env.HAS_NUGET_KEY == 'true'
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: dotnet nuget push 'packages/*.nupkg' --source https://api.nuget.org/v3/index.json --api-key "$NUGET_API_KEY" --skip-duplicate
      - name: Images
        if: env.HAS_REGISTRY_PASSWORD == 'true'
        env:
          IMAGE: ${{ vars.IMAGE }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          : "${IMAGE:?set this repository variable, as in registry.example.com/actorbroker}" "${REGISTRY_USER:?set this repository variable}"
          docker login "${IMAGE%%/*}" --username "$REGISTRY_USER" --password-stdin <<< "$REGISTRY_PASSWORD"
          version="${GITHUB_REF_NAME#v}"
          for variant in '' -query; do
            tag="$version$variant"
            for runtime in linux-x64 linux-arm64; do
              docker load --input "actorbroker-$version-$runtime$variant.image.tar"
              docker tag "actorbroker:$tag" "$IMAGE:$tag-$runtime"
              docker push "$IMAGE:$tag-$runtime"
            done
            docker manifest create "$IMAGE:$tag" "$IMAGE:$tag-linux-x64" "$IMAGE:$tag-linux-arm64"
            docker manifest push "$IMAGE:$tag"
          done
