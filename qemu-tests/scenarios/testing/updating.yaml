# The image for updating-site.ts. The lab's router forwards requests to the update source on the host.
extends: ../../demo/page-image.yaml
# Machines install only updates with the name of their image, and this is the name of the released one.
name: cloud-x86_64
update: { source: "http://10.77.0.2/", healthSeconds: 1200 }
agent:
  updates: { settleMinutes: 0, drainMinutes: 5 }
# The emulator computes SHA-256 twice as fast if OpenSSL does not use SSSE3.
kernel: { commandLine: "mitigations=off systemd.setenv=OPENSSL_ia32cap=~0x20000000000" }
files:
  - path: /usr/lib/systemd/system/trivet-console.service.d/off.conf
    content: |
      [Unit]
      ConditionPathExists=!/
  # An installation usually takes only idle time, which an emulated machine with visitors hardly has.
  - path: /usr/lib/systemd/system/trivet-offered-update@.service.d/busy.conf
    content: |
      [Service]
      CPUWeight=100
