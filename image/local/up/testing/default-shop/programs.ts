/**
 * A shop's programs, as shell scripts for the image of `../databases/databases.yaml`. A program stores each
 * price multiplied by the number of its format, and marks it with its newest key. So a program that meets
 * newer data reads wrong prices, and one that lacks a key misses rows.
 */

export interface Program {
  readonly version: number;
  readonly format: number;
  readonly crashes?: 'at once' | 'after converting' | undefined;
}

const engines = {
  sqlite: `sql() { sqlite3 -bail -cmd '.timeout 5000' /books/db "$1"; }`,
  postgres: 'sql() { psql -h "$DB_HOST" -U postgres -XqAt -c "$1"; }',
};
export type Engine = keyof typeof engines;

function conversionTo(format: number): string {
  return `old=$(sql 'SELECT number FROM migrations' || true)
if [ -z "$old" ]; then
  sql 'BEGIN; CREATE TABLE sales (id text PRIMARY KEY, amount bigint, data_key text); CREATE TABLE migrations (number int); INSERT INTO migrations VALUES (${format}); COMMIT'
elif [ "$old" -lt ${format} ]; then
  sql "BEGIN; UPDATE sales SET amount = amount / $old * ${format}; UPDATE migrations SET number = ${format}; COMMIT"
fi`;
}

/** Answers `/cgi-bin/sales?ID.PRICE` with `DONE`, and `/cgi-bin/sales` with its version and all rows. */
export function serverOf(engine: Engine, { version, format, crashes }: Program, converts: boolean): string {
  return `#!/bin/sh -e
${engines[engine]}
if [ -n "$REQUEST_METHOD" ]; then
  printf 'Content-Type: text/plain\\r\\n\\r\\n'
  if [ -n "$QUERY_STRING" ]; then
    sql "INSERT INTO sales VALUES ('\${QUERY_STRING%.*}', \${QUERY_STRING#*.} * ${format}, '\${DATA_KEYS##* }')"
  else
    echo ${version}
    sql "SELECT id, amount * 1.0 / ${format} FROM sales WHERE ' $DATA_KEYS ' LIKE '% ' || data_key || ' %'"
  fi
  echo DONE
  exit
fi
[ "\${MODE:-open}" = open ]
${crashes === 'at once' ? 'exit 3' : ''}
${converts ? conversionTo(format) : ''}
${crashes ? 'exit 3' : ''}
mkdir -p /tmp/www/cgi-bin && cp "$0" /tmp/www/cgi-bin/sales && chmod +x /tmp/www/cgi-bin/sales
trap exit TERM
busybox httpd -f -p 8080 -h /tmp/www &
wait
`;
}

/** For SQLite, it replaces the file by a converted copy, which loses whatever is written meanwhile. */
export function migrationOf(engine: Engine, { version, format, crashes }: Program): string {
  const onCopy = `[ "$(sql 'SELECT number FROM migrations')" != ${format} ] || exit ${crashes ? 3 : 0}
touch /books/db && cp /books/db /books/new
${engines.sqlite.replace('/books/db', '/books/new')}
${conversionTo(format)}
sleep 3 && mv /books/new /books/db && sync`;
  return `#!/bin/sh -e
# Version ${version}
${engines[engine]}
${engine === 'sqlite' ? onCopy : `until sql 'SELECT 1'; do sleep 1; done\n${conversionTo(format)}`}
${crashes ? 'exit 3' : ''}
`;
}

export const postgresScript = `#!/bin/sh -e
cd /data
if [ ! -d postgres ]; then
  rm -rf new
  initdb --no-sync --no-locale --data-checksums --wal-segsize=1 --auth=trust --username=postgres new
  echo 'host all all all trust' >>new/pg_hba.conf
  sync -f . && mv new postgres && sync -f .
fi
chmod 700 postgres
exec postgres -D postgres -h '*' -k /tmp -c jit=off -c shared_buffers=16MB -c recovery_init_sync_method=syncfs
`;
