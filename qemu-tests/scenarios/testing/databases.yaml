# The image for snapshot-cuts.long.test.ts. Its releases come from a source.
extends: ../../../image/local/up/testing/databases/databases.yaml
cluster: { expect: 1 }
addons: { storage: { enabled: true } }
sizes: { slot: 448M }
# The emulator computes SHA-256 twice as fast if OpenSSL does not use SSSE3.
kernel: { commandLine: "mitigations=off systemd.setenv=OPENSSL_ia32cap=~0x20000000000" }
