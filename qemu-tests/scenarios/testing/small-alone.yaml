# The image for boot.test.ts.
extends: small-2.yaml
name: small-alone
cluster: { expect: 1 }
