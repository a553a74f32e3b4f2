# The checks and ./test, on every push and pull request.
name: ci

on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/run.yml
    with:
      command: .ci/run
      report: reports-ci
