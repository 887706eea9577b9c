# The image for update.test.ts. It has only what a cluster needs, because emulated machines are slow.
extends: ../../../recipes/cloud-x86_64.yaml
name: small
version: "1"
node: { containers: off }
kernel: { commandLine: mitigations=off }
