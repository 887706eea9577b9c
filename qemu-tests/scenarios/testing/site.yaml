# The image for busy-hour.long.test.ts: a database, a web page, and a job that runs again and again.
extends: ../../../recipes/cloud-x86_64.yaml
name: site
# An emulated machine starts slowly beside two others.
update: { healthSeconds: 1200 }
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
images:
  - name: page
    debian: [busybox-static, lighttpd]
    command: [/usr/bin/page]
    files: [{ path: /usr/bin/page, source: ../../demo/page.sh, mode: "0755" }]
  - name: database
    debian: [redis-server]
    command: [/usr/bin/redis-server, /etc/database.conf]
    files:
      - path: /etc/database.conf
        # The database syncs each entry before it acknowledges it.
        content: |
          dir /data
          appendonly yes
          appendfsync always
          save ""
          protected-mode no
