extends: usb-x86_64
name: web-shop
version: "1.0"
edition: 2027
strict: true
sizes: { slot: 1G }

cluster:
  name: web-shop
  expect: 1

images:
  - name: database
    debian: [postgresql-17, coreutils, dash]
    command: [/bin/sh, /start-database.sh]
    user: "65534:65534"
    files: [{ path: /start-database.sh, source: start-database.sh }]
  - name: shop
    debian: [gunicorn, python3-psycopg2]
    command: [/usr/bin/gunicorn, --bind=0.0.0.0:8080, --threads=4, --chdir=/app, "shop:application"]
    user: "65534:65534"
    environment: { PGHOST: database, PGUSER: postgres, PGCONNECT_TIMEOUT: "5" }
    folders: [{ path: /app, source: app }]

secrets:
  - { name: database, key: PGPASSWORD, generate: password }

manifests: [manifests]

# The migration only adds tables, so the previous version can still use the data.
release: { undo: always }
