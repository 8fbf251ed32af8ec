# The tests are in .ci/run, so that they are the same on every machine. A tag that passes them is published: docs/maintainers/releasing.md.
name: ci

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]
  schedule:
    - cron: "17 3 * * 0"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    # Without a cache, the run first builds kube-apiserver and etcd.
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        part: [checks, 1/3, 2/3, 3/3]
    env:
      POSTERN_TEST_PART: ${{ matrix.part }}
      # A tag and the weekly run get more seeds, and more of the published policies.
      POSTERN_TEST_ALL: ${{ (github.ref_type == 'tag' || github.event_name == 'schedule') && '1' || '' }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The upgrade test builds an earlier release from the history.
          fetch-depth: 0
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          # The oldest version that package.json allows.
          node-version: "20.19"
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version-file: test/cluster/go.mod
          cache-dependency-path: test/cluster/**/*.sum
      - name: Cache the programs that the tests build and install
        uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: ~/.cache/postern
          # These files have the programs' versions.
          key: programs-${{ strategy.job-index }}-${{ hashFiles('.ci/run', 'package-lock.json', 'test/cluster/**/*.sum', 'test/cluster/harness/*.ts', 'test/support/*.ts') }}
      - name: Install micromamba with the runner's conda, and allow the user namespaces of bubblewrap
        run: |
          "$CONDA/bin/conda" create --yes --prefix "$RUNNER_TEMP/mamba" --override-channels --channel conda-forge micromamba=2.9.0
          sudo ln --symbolic "$RUNNER_TEMP/mamba/bin/micromamba" /usr/local/bin/
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - if: github.ref_type == 'tag'
        run: npm ci && npm run release:check -- "$GITHUB_REF_NAME"
      - run: .ci/run
      - name: Keep the time of each step and test file
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: times-${{ strategy.job-index }}
          path: test/times.tsv
          overwrite: true

  # The fast tests again, on the version that Lambda and the image run.
  node-24:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: "24"
      # With a filter, `npm test` also runs the medium files of test/suites.ts, among them the built handler and server.
      - run: npm ci && npm test -- .test.ts

  # A report, with another sample each week. Not in .ci/run, because some mutants change nothing and always survive.
  mutants:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: "20.19"
      - run: npm ci
      - run: >-
          npm run mutate -- --sample 400 --seed "$GITHUB_RUN_NUMBER"
          src/runtime/{serve,admission,bundle} src/compiler/webhook src/fleet/operations/publish

  # Not in .ci/run, because its result changes with the day and not with the commit. It needs only the lockfile.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: npm audit --omit=dev

  release:
    if: github.ref_type == 'tag'
    needs: [test, node-24, audit]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
      id-token: write
      attestations: write
    env:
      REGISTRY: ghcr.io
    # This job reads no cache, because other runs can write one.
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: "20.19"
          package-manager-cache: false
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version-file: test/cluster/go.mod
          cache: false
      # The runner has helm and gh.
      - run: go install github.com/google/go-containerregistry/cmd/crane@v0.21.6
      - run: npm ci --ignore-scripts && npm run build
      - name: Sign in to the registry
        env:
          TOKEN: ${{ github.token }}
        run: |
          crane auth login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          helm registry login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
      - id: build
        run: scripts/release/build.sh "$REGISTRY/$GITHUB_REPOSITORY" "$RUNNER_TEMP/release" >> "$GITHUB_OUTPUT"
      - name: Sign the provenance of the files
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-checksums: ${{ runner.temp }}/release/SHA256SUMS
      - name: Sign the provenance of the image
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ steps.build.outputs.repository }}
          subject-digest: ${{ steps.build.outputs.digest }}
      - id: publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: scripts/release/publish.sh "$RUNNER_TEMP/release"
