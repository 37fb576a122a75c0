name: setup
description: Gives a job in a Debian container the SDK, and the downloads of earlier runs.
runs:
  using: composite
  steps:
  - uses: actions/setup-dotnet@v6
    with:
      dotnet-version: 11.0.x
  - uses: azure/setup-kubectl@v5
  - uses: mamba-org/setup-micromamba@v3 # setup fetches Kubernetes, Helm and other clients by it
  - uses: actions/cache@v5
    with:
      path: |
        ~/.nuget/packages
        ~/.cache/peili
      key: ${{ github.job }}-${{ hashFiles('Directory.Packages.props', 'scripts/setup/*', 'scripts/build/build-previous') }}
  - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    shell: bash
