/**
 * Shell scripts for the container of a database server, whose claim is the folder `$1`. They fail in any
 * other container. The variables are those of the usual images.
 */
import type { DatabaseQuestion } from '../../release-snapshots.ts';

const isInClaim = `case $files/ in "\${1%/}"/*) ;; *) exit 1 ;; esac`;

const postgres = `command -v postgres >/dev/null || exit
[ -z "$POSTGRES_PASSWORD" ] || export PGPASSWORD="\${PGPASSWORD:-$POSTGRES_PASSWORD}"
ask() { PGDATABASE=\${2:-postgres} psql -XAtw -U "\${POSTGRES_USER:-\${PGUSER:-postgres}}" -c "$1"; }
askEach() {
  ask 'SELECT datname FROM pg_database WHERE datallowconn ORDER BY 1' | while read -r name; do ask "$1" "$name"; done
}
files=$(ask 'SHOW data_directory') && [ -f "$files/postmaster.pid" ] || exit
${isInClaim}`;

/**
 * PostgreSQL changes its files by itself for minutes after any write. Transactions that were rolled back do
 * not count, nor do those in which the server has analysed a table by itself.
 */
const lastCommit = `${postgres}
own=$(askEach "SELECT DISTINCT ',' || s.xmin::text FROM pg_statistic s JOIN pg_stat_all_tables ON relid = starelid
  WHERE last_autoanalyze > coalesce(last_analyze, '-infinity')")
ask "SELECT max(id) FROM txid_snapshot_xmax(txid_current_snapshot()) next,
  generate_series(greatest(3, next - 1000), next - 1) id
  WHERE txid_status(id) = 'committed' AND id % 4294967296 NOT IN (0 $own)"`;

/** Frameworks list their finished migrations in such tables, also those that change only rows. */
const ledger =
  'migrations?(_?history|_versions)?$|schema_(history|version)|(alembic|_db)_version$|^databasechangelog$|^sequelizemeta$';

/** Partitions and temporary tables come and go in normal use. A locked ledger gives an answer of its own. */
const postgresSchema = `${postgres}
export PGOPTIONS='-c lock_timeout=3s'
askEach "SELECT md5(string_agg(concat_ws(' ', c.oid::regclass,
    (SELECT array_agg((attname, format_type(atttypid, atttypmod), attnotnull) ORDER BY attname)
      FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
    CASE WHEN relname ~* '${ledger}' AND relpages < 100 THEN query_to_xml(
      format('SELECT t::text FROM %s t ORDER BY 1', c.oid::regclass), false, true, '') END
  ), ',' ORDER BY c.oid::regclass::text))
  FROM pg_class c WHERE relkind IN ('r', 'p') AND relpersistence = 'p' AND c.oid >= 16384
    AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhrelid = c.oid)" || echo locked`;

const mysqlSchema = `command -v mariadbd >/dev/null || command -v mysqld >/dev/null || exit
client=$(command -v mariadb || command -v mysql) || exit
user=\${MARIADB_USER:-$MYSQL_USER}
export MYSQL_PWD="\${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}"
if [ -z "$MYSQL_PWD" ] && [ -n "$user" ]; then MYSQL_PWD=\${MARIADB_PASSWORD:-$MYSQL_PASSWORD}; else user=root; fi
ask() { "$client" -NBr -u "$user" -e "SET lock_wait_timeout = 3; $1"; }
files=$(ask 'SELECT @@datadir') || exit
${isInClaim}
own="table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')"
ask "SELECT count(*), sum(crc32(concat_ws(' ', table_schema, table_name, column_name, column_type, is_nullable)))
  FROM information_schema.columns WHERE $own" || exit
ask "$(ask "SELECT concat('CHECKSUM TABLE \\\`', table_schema, '\\\`.\\\`', table_name, '\\\`;')
  FROM information_schema.tables WHERE $own AND lower(table_name) REGEXP '${ledger}' AND data_length < 1e6
    AND concat(table_schema, table_name) NOT LIKE '%\\\`%' ORDER BY 1")" || echo locked`;

export const databaseScripts: Readonly<Record<DatabaseQuestion, string>> = {
  lastCommit,
  schema: `(${postgresSchema}) || (${mysqlSchema})`,
};
