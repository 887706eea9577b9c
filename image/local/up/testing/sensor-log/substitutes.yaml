# Stands in for the example's images from Docker Hub, with the same paths, users and variables.
extends: sensor-log.yaml
images:
  - { name: app, node: app }
  - name: mosquitto
    reference: eclipse-mosquitto:2
    debian: [mosquitto, busybox-static]
    command:
      [
        /usr/bin/busybox,
        sh,
        -c,
        "chown -R nobody /mosquitto/data; exec mosquitto -c /mosquitto/config/mosquitto.conf",
      ]
  - name: node-red
    reference: nodered/node-red:4.1
    node: node-red
    command: [/usr/bin/node, node_modules/node-red/red.js, --userDir, /data, flows.json]
  - name: postgres
    reference: postgres:17
    debian: [postgresql-17, dash, coreutils, util-linux]
    command: [/usr/bin/start-postgres]
    environment: { PATH: "/usr/lib/postgresql/17/bin:/usr/bin", PGDATA: /var/lib/postgresql/data }
    files:
      - path: /usr/bin/start-postgres
        mode: "0755"
        content: |
          #!/bin/sh -e
          if [ "$(id -u)" = 0 ]; then
            chown nobody "$PGDATA"
            chmod 700 "$PGDATA"
            exec setpriv --reuid=nobody --regid=nogroup --clear-groups "$0"
          fi
          if [ ! -s "$PGDATA/PG_VERSION" ]; then
            echo "$POSTGRES_PASSWORD" >/tmp/password
            initdb --no-locale --wal-segsize=1 --auth=scram-sha-256 --username=postgres --pwfile=/tmp/password
            echo "host all all all scram-sha-256" >>"$PGDATA/pg_hba.conf"
          fi
          exec postgres -k /tmp -c listen_addresses='*' -c jit=off -c shared_buffers=16MB
