# The image for postgres.long.test.ts.
extends: ../../../recipes/cloud-x86_64.yaml
name: postgres
sizes: { slot: 448M }
# Three emulated machines share two processors, so they answer late.
agent:
  datastore: { heartbeatMilliseconds: 1000, electionMilliseconds: 5000 }
# The emulator computes SHA-256 twice as fast if OpenSSL does not use SSSE3.
kernel: { commandLine: "mitigations=off systemd.setenv=OPENSSL_ia32cap=~0x20000000000" }
files:
  - path: /usr/lib/systemd/system/trivet-console.service.d/off.conf
    content: |
      [Unit]
      ConditionPathExists=!/
images:
  - name: postgres
    debian: [postgresql-17, dash, coreutils]
    user: "65534"
    command: [/usr/bin/start-database]
    environment: { PATH: "/usr/lib/postgresql/17/bin:/usr/bin", PGHOST: /tmp, PGUSER: postgres }
    files:
      - path: /usr/bin/start-database
        mode: "0755"
        content: |
          #!/bin/sh -e
          cd /data
          if [ ! -d postgres ]; then
            rm -rf new
            initdb --no-sync --no-locale --data-checksums --wal-segsize=1 --auth=trust --username=postgres new
            echo 'host all all all trust' >>new/pg_hba.conf
            sync -f . && mv new postgres && sync -f .
          fi
          chmod 700 postgres
          exec postgres -D postgres -h '*' -k /tmp -c shared_buffers=16MB -c jit=off -c recovery_init_sync_method=syncfs
