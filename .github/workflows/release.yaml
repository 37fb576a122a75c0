# Publishes the release of a tag vX.Y.Z: the images and the chart of `make package`, by `make publish`, and its manifests and archives.
# It signs images, chart and SHA256SUMS. ci.yaml calls it after the tests.
# Every address follows from the repository that runs it. GitHub creates new packages as private: make them public after the first release.
name: release
on:
  workflow_call:

permissions:
  contents: read

env:
  SourceRevisionId: ${{ github.sha }} # released programs print their commit with their version

jobs:
  names:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      version: ${{ steps.names.outputs.version }}
      registry: ${{ steps.names.outputs.registry }}
    steps:
    - uses: actions/checkout@v7
    - name: Check that the tag is the version of the programs
      run: grep -F "<Version>${GITHUB_REF_NAME#v}</Version>" Directory.Build.props
    - id: names
      run: |
        echo "version=${GITHUB_REF_NAME#v}" >>"$GITHUB_OUTPUT"
        echo "registry=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >>"$GITHUB_OUTPUT" # image names have no capitals

  linux:
    needs: names
    strategy:
      matrix:
        include:
        - {architecture: amd64, runner: ubuntu-24.04}
        - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    env:
      VERSION: ${{ needs.names.outputs.version }}
      REGISTRY: ${{ needs.names.outputs.registry }}
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-dotnet@v6
      with:
        dotnet-version: 11.0.x
    - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends clang jq lld zlib1g-dev
    - uses: azure/setup-kubectl@v5
    - run: make package
    - run: scripts/release/check-glibc artifacts/bin/peili-agent artifacts/bin/kubectl-peili
    - name: Start the packaged images
      run: |
        for program in agent operator; do
          docker load --input "dist/images/peili-$program.tar"
          docker run --rm --pull never "$REGISTRY/peili-$program:$VERSION" version
        done
    - uses: actions/upload-artifact@v7
      with:
        name: dist-linux-${{ matrix.architecture }}
        path: |
          dist
          !dist/images

  macos:
    needs: names
    runs-on: macos-15
    timeout-minutes: 30
    env:
      VERSION: ${{ needs.names.outputs.version }}
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-dotnet@v6
      with:
        dotnet-version: 11.0.x
    - name: Build the kubectl plugin
      run: |
        . scripts/release/manual-files
        mkdir dist
        for target in arm64:osx-arm64 amd64:osx-x64; do
          folder=artifacts/bin/${target#*:}
          dotnet publish kubectl-peili/Peili.Kubectl --configuration Release --runtime "${target#*:}" --output "$folder"
          scripts/build/describe-program Peili.Kubectl "${target#*:}" "$folder"
          COPYFILE_DISABLE=1 tar -czf "dist/kubectl-peili-$VERSION-darwin-${target%:*}.tar.gz" -C "$folder" \
            kubectl-peili kubectl_complete-peili kubectl-peili.cdx.json kubectl-peili.deps.json LICENSE THIRD-PARTY-NOTICES \
            -C "$PWD" "${manual[@]}"
        done
    - run: artifacts/bin/osx-arm64/kubectl-peili --help
    - uses: actions/upload-artifact@v7
      with:
        name: dist-macos
        path: dist

  publish:
    needs: [names, linux, macos]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    env:
      VERSION: ${{ needs.names.outputs.version }}
      REGISTRY: ${{ needs.names.outputs.registry }}
      GH_TOKEN: ${{ github.token }}
    permissions:
      contents: write # the release
      packages: write # images and chart
      id-token: write # signatures
    steps:
    - uses: actions/checkout@v7
    - uses: actions/download-artifact@v8
      with:
        pattern: dist-*
        path: dist
        merge-multiple: true
    - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends jq skopeo
    - uses: docker/login-action@v4 # skopeo and cosign read its login
      with:
        registry: ghcr.io
        username: ${{ github.actor }}
        password: ${{ github.token }}
    - uses: sigstore/cosign-installer@v4.1.2 # has no major tag
    - name: Push images and chart, and sign them
      shell: bash
      run: |
        make publish | tee "$RUNNER_TEMP/published"
        grep @sha256: "$RUNNER_TEMP/published" | xargs cosign sign --yes --recursive
    - name: Give every archive of the plugin the images of both architectures
      run: |
        for archive in dist/kubectl-peili-*-linux-*.tar.gz; do tar -xzf "$archive" -C "$RUNNER_TEMP" ./images; done
        for archive in dist/kubectl-peili-*.tar.gz; do
          folder=$(mktemp -d)
          tar -xzf "$archive" -C "$folder"
          cp -r "$RUNNER_TEMP/images" "$folder/"
          (cd "$folder" && tar -cz --owner=0 --group=0 ./*) >"$archive" # without ".", whose mode tar would restore
        done
    - name: Publish the release
      run: |
        downloads=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME
        scripts/release/krew-manifest dist "$VERSION" "$downloads" >dist/krew.yaml # for all platforms
        rm dist/SHA256SUMS
        sums=$(cd dist && sha256sum -- *)
        echo "$sums" >dist/SHA256SUMS
        cosign sign-blob --yes --bundle dist/SHA256SUMS.sigstore.json dist/SHA256SUMS
        prerelease=false
        [[ $VERSION != *-* ]] || prerelease=true
        notes=$(printf '%s\n' 'Install:' '' "    tar -xzf kubectl-peili-$VERSION-OS-ARCH.tar.gz" '    ./kubectl-peili install')
        gh release create "$GITHUB_REF_NAME" --verify-tag --prerelease="$prerelease" --generate-notes --notes "$notes" dist/*
