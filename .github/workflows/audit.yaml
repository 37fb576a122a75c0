# Fails if a dependency has a security advisory. Builds do not check that, so a new advisory breaks only this workflow.
name: audit
on:
  schedule:
  - cron: "43 5 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nuget:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-dotnet@v6
      with:
        dotnet-version: 11.0.x
    - run: make audit
