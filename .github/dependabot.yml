# The Go modules of test/cluster are left out: they are the Kubernetes versions that the tests compare with.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule: {interval: weekly}
    # Replaces one exact version with another.
    versioning-strategy: increase
    cooldown: {default-days: 7}
    groups:
      minor:
        update-types: [minor, patch]
    # postern supports Node 20.19, and CI runs on it. Remove these entries when `engines` in package.json rises.
    ignore:
      - dependency-name: "@types/node"
        update-types: [version-update:semver-major]
      # Later versions need Node 22.
      - dependency-name: wrangler
        versions: [">=4.87.0"]
      - dependency-name: google-auth-library
        versions: [">=11"]
      - dependency-name: "@azure/identity"
        versions: [">=4.13.2"]
      - dependency-name: "@azure/core-rest-pipeline"
      # @sigstore/mock needs version 2. Beside 3, npm duplicates their ASN.1 schemas, and the mock fails.
      - dependency-name: "@peculiar/x509"
        versions: [">=3"]
      # These two must fit the version of wrangler.
      - dependency-name: miniflare
      - dependency-name: "@cloudflare/vitest-pool-workers"
  - package-ecosystem: npm
    directory: /site
    schedule: {interval: weekly}
    versioning-strategy: increase
    cooldown: {default-days: 7}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
  - package-ecosystem: docker
    directory: /deploy
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    ignore:
      - dependency-name: node
        update-types: [version-update:semver-major]
