/** Debian's MariaDB answers the script. `default-shop.long.test.ts` has PostgreSQL. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { databaseScripts } from './database-scripts.ts';

t.setTimeout(300_000);

t.test('migrations change the schema of MariaDB, and sales do not', async (t) => {
  const folder = mkdtempSync(`${tmpdir()}/trivet-maria-`);
  const env = { PATH: `${process.env.PATH}:/usr/sbin`, HOME: folder };
  writeFileSync(`${folder}/.my.cnf`, `[client]\nsocket = ${folder}/socket`);
  const options = ['--no-defaults', `--datadir=${folder}/data`, '--user=root', '--skip-networking'];
  execFileSync('mariadb-install-db', [...options, '--auth-root-authentication-method=normal'], { env });
  const server = spawn('mariadbd', [...options, `--socket=${folder}/socket`], { env, stdio: 'ignore' });
  t.teardown(async () => {
    server.kill('SIGKILL');
    await once(server, 'exit');
    rmSync(folder, { recursive: true });
  });
  const run = (sql: string) => spawnSync('mariadb', ['-u', 'root', '-e', sql], { env }).status === 0;
  const ask = (login: object, claim = folder) => {
    const words = ['-c', databaseScripts.schema, 'sh', claim];
    const { status, stdout } = spawnSync('sh', words, { env: { ...env, ...login }, encoding: 'utf8' });
    return status === 0 ? stdout : null;
  };
  await until('the server answers', () => run('CREATE DATABASE shop'), 120);
  t.ok(run("GRANT ALL ON shop.* TO till@localhost IDENTIFIED BY 'word'"));
  const user = { MYSQL_USER: 'till', MYSQL_PASSWORD: 'word' };
  for (const [sql, isMigration] of [
    ['CREATE TABLE sales (price int)', true],
    ['INSERT INTO sales VALUES (450)', false],
    ['CREATE TABLE schema_migrations (version int)', true],
    ['UPDATE sales SET price = 4', false],
    ['INSERT INTO schema_migrations VALUES (2)', true],
    ['ALTER TABLE sales MODIFY price bigint', true],
    ['OPTIMIZE TABLE sales, schema_migrations', false],
  ] as const) {
    const before = [ask({}), ask(user)];
    t.ok(run(`USE shop; ${sql}`));
    t.strictSame([ask({}) !== before[0], ask(user) !== before[1]], [isMigration, isMigration], sql);
  }
  t.equal(ask({}, '/another-claim'), null);
  t.equal(ask({ ...user, MYSQL_PASSWORD: 'wrong' }), null);
});
