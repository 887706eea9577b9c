# PostgreSQL and SQLite in one container. A POST to /cgi-bin/sql?NAME runs its body in the named database.
extends: cloud-x86_64
name: databases
images:
  - name: databases
    debian: [postgresql-17, sqlite3, busybox-static, dash, coreutils]
    user: "65534"
    command: [/usr/bin/start-databases]
    environment: { PATH: "/usr/lib/postgresql/17/bin:/usr/bin", PGHOST: /tmp, PGUSER: postgres }
    files:
      - path: /usr/bin/start-databases
        mode: "0755"
        content: |
          #!/bin/sh -e
          cd /data
          if [ ! -d postgres ]; then
            rm -rf new
            initdb --no-sync --no-locale --data-checksums --wal-segsize=1 --auth=trust --username=postgres new
            sync -f . && mv new postgres && sync -f .
          fi
          chmod 700 postgres
          busybox httpd -p 8080 -h /srv
          exec postgres -D postgres -k /tmp -c jit=off -c shared_buffers=16MB -c recovery_init_sync_method=syncfs -c "$SETTING"
      - path: /srv/cgi-bin/sql
        mode: "0755"
        content: |
          #!/bin/sh
          printf 'Content-Type: text/plain\r\n\r\n'
          sql=$(head -c "$CONTENT_LENGTH")
          case $QUERY_STRING in
            postgres) psql -XqAt -c "$sql" ;;
            sqlite) sqlite3 -cmd '.timeout 5000' "${SQLITE_FOLDER:-/data}/sqlite.db" "$sql" ;;
          esac 2>&1 && echo DONE
