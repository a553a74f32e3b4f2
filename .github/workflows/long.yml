# Every part of ./test long, each on a machine of its own, every night.
name: long

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          parts=$(./test long --list)
          names=$(jq -Rnc '[inputs | split(" ")[0]]' <<<"$parts")
          echo "names=$names" >>"$GITHUB_OUTPUT"

  long:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    uses: ./.github/workflows/run.yml
    with:
      command: ./test long ${{ matrix.part }}
      report: reports-${{ matrix.part }}
