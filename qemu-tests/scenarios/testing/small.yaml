# The image for update.long.test.ts. An update is installed only while the machine is otherwise idle, and an emulated machine
# with the usual settings hardly ever is.
extends: ../../../recipes/cloud-x86_64.yaml
name: small
version: "1"
# Three emulated machines start at once.
update: { healthSeconds: 1200 }
agent:
  datastore: { heartbeatMilliseconds: 1000, electionMilliseconds: 5000 }
# The emulator computes SHA-256 twice as fast if OpenSSL does not use SSSE3.
kernel: { commandLine: "mitigations=off systemd.setenv=OPENSSL_ia32cap=~0x20000000000" }
files:
  - path: /usr/lib/systemd/system/trivet-console.service.d/off.conf
    content: |
      [Unit]
      ConditionPathExists=!/
