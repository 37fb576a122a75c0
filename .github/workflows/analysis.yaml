# Static analysis: CodeQL for the code and the workflows, actionlint for the workflows and the shell in them.
name: analysis
on:
  push:
    branches: [main]
  pull_request:
  schedule:
  - cron: "17 4 * * 1"

permissions:
  contents: read

jobs:
  codeql:
    strategy:
      fail-fast: false
      matrix:
        language: [actions, csharp, javascript-typescript]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      actions: read
      contents: read
      security-events: write
    steps:
    - uses: actions/checkout@v7
    - if: matrix.language == 'csharp'
      uses: actions/setup-dotnet@v6
      with:
        dotnet-version: 11.0.x
    - uses: github/codeql-action/init@v4
      with:
        languages: ${{ matrix.language }}
        build-mode: none
        config: |
          paths-ignore: [tests]
    - uses: github/codeql-action/analyze@v4
      with:
        category: /language:${{ matrix.language }}

  actionlint:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
    - uses: actions/checkout@v7
    - uses: mamba-org/setup-micromamba@v3
      with:
        environment-name: lint
        create-args: --channel conda-forge actionlint shellcheck
    - run: micromamba run --name lint actionlint
