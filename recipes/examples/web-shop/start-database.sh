set -eu
export PATH=/usr/lib/postgresql/17/bin:$PATH PGDATA=/data/17
if [ ! -d "$PGDATA" ]; then
  # The directory gets its name last, so a power cut leaves no half-made database.
  rm -rf /data/new
  initdb --pgdata=/data/new --username=postgres --pwfile=/secret/PGPASSWORD --auth=scram-sha-256 --locale=C.UTF-8
  echo 'host all all all scram-sha-256' >>/data/new/pg_hba.conf
  sync /data/new/pg_hba.conf
  mv /data/new "$PGDATA"
  sync /data
fi
exec postgres -c listen_addresses='*' -c unix_socket_directories=/tmp
