/** A local node with PostgreSQL in the namespace `shop`, under the load of pgbench. */
import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { bucketKey } from '../../../../image/fleet/testing/seaweed.ts';
import { destroyNode } from '../../../../image/local/up/testing/backup-site.ts';
import { bundledTrivet, operatorWords } from '../../../../image/local/up/testing/local-commands.ts';
import { upCluster } from '../../../../image/local/up/testing/up-cluster.ts';
import { until } from '../../../testing/until.ts';

const databasesRecipe = path.resolve(
  import.meta.dirname,
  '../../../../image/local/up/testing/databases/databases.yaml',
);

/** Each transaction of pgbench adds the same amount to all four tables. */
const sums = `SELECT count(DISTINCT total) FROM (
  SELECT sum(abalance) FROM pgbench_accounts UNION ALL SELECT sum(bbalance) FROM pgbench_branches UNION ALL
  SELECT sum(tbalance) FROM pgbench_tellers UNION ALL SELECT sum(delta) FROM pgbench_history) AS one (total)`;
const damage = `SELECT count(*) FROM verify_heapam('pgbench_accounts'), bt_index_check('pgbench_accounts_pkey', true)`;

/** Its pod is `db-0`, and its claim `data-db-0`. It needs the Secret `db`. */
export function databaseOf(annotations: object, setting = 'cluster_name=1') {
  const labels = { app: 'db' };
  const container = {
    name: 'main',
    image: 'trivet.local/databases:1',
    env: [
      { name: 'PGDATA', value: '/data/postgres' },
      { name: 'SETTING', value: setting },
    ],
    envFrom: [{ secretRef: { name: 'db' } }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const securityContext = { fsGroup: 65534, fsGroupChangePolicy: 'OnRootMismatch' };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '256Mi' } } };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db', namespace: 'shop' },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels, annotations },
        spec: { securityContext, terminationGracePeriodSeconds: 2, containers: [container] },
      },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    },
  };
}

/** A recipe with rules for releases needs some manifest. */
const unused = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'unused' } };

/** @param fields further lines of the recipe */
export async function postgresSite(t: Test, manifests: readonly object[] = [unused], fields = '') {
  const folder = t.testdir({
    'shop.yaml': `extends: ${databasesRecipe}\nmanifests: [all.json]\nrelease: { trialSeconds: 60, stableSeconds: 5 }\n${fields}\n`,
  });
  const recipe = path.join(folder, 'shop.yaml');
  const write = (items: readonly object[]) =>
    writeFileSync(path.join(folder, 'all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  write(manifests);
  const cluster = await upCluster(t, 1, 'test', recipe);
  const { paths, kubectl, nodes, renewAccess } = cluster;
  const command = bundledTrivet(paths.system).with({
    suffix: operatorWords(cluster),
    cwd: paths.logs,
    env: bucketKey,
    timeout: 300_000,
    quotesOutput: true,
  });
  const inPod = (script: string, pod = 'db-0') =>
    kubectl(['-n', 'shop', 'exec', pod, '--', 'sh', '-ec', script]);
  const ask = (sql: string, pod = 'db-0') =>
    until(
      `${pod} answers`,
      () => kubectl(['-n', 'shop', 'exec', pod, '--', 'psql', '-XqAt', '-c', sql]),
      180,
    );
  const countRows = async (pod?: string) => Number(await ask('SELECT count(*) FROM pgbench_history', pod));
  const reconnect = async (): Promise<void> => {
    rmSync(path.join(paths.keys, 'known-clusters'), { recursive: true, force: true });
    await renewAccess();
  };
  return {
    ...cluster,
    command,
    inPod,
    ask,
    release: (items: readonly object[]): Promise<void> => {
      write(items);
      return cluster.release(recipe);
    },
    apply: (...items: object[]) =>
      kubectl(
        ['apply', '--server-side', '-f', '-'],
        JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
      ),
    /** Each step needs the earlier ones. */
    step: (name: string, body: (t: Test) => Promise<void>) =>
      t.passing() && t.test(name, { timeout: 600_000 }, body),
    fill: async (): Promise<void> => {
      await ask('CREATE EXTENSION amcheck');
      await inPod('pgbench -q -i -s 1 2>&1');
    },
    /**
     * Returns the rows that were committed before the backup. Then it adds a table that no restore may have.
     */
    underLoad: async (backUp: () => Promise<unknown>): Promise<number> => {
      await ask('DROP TABLE IF EXISTS later');
      const before = await countRows();
      const load = inPod('pgbench -n -R 30 -T 3000 >/dev/null 2>&1 & echo $! >/tmp/load; wait');
      await until('pgbench writes', async () => (await countRows()) > before);
      const rows = await countRows();
      await backUp().finally(() => inPod('kill $(cat /tmp/load)').then(() => load));
      await ask('CREATE TABLE later ()');
      return rows;
    },
    checkRestored: async (t: Test, rows: number, pod?: string): Promise<void> => {
      t.ok((await countRows(pod)) >= rows, `the ${rows} rows from before the backup are there`);
      t.strictSame(
        {
          differentSums: await ask(sums, pod),
          damagedRows: await ask(damage, pod),
          laterTables: await ask("SELECT count(to_regclass('later'))", pod),
        },
        { differentSums: '1', damagedRows: '0', laterTables: '0' },
        'the database is sound, and of the backup’s time',
      );
    },
    /** Leaves a new machine, which has founded a cluster of its own. */
    replaceMachine: async (): Promise<void> => {
      await destroyNode(nodes[0]!);
      await nodes[0]!.start();
      await reconnect();
    },
    /** Waits for the new cluster of a restored site. */
    joinRestored: async (): Promise<void> => {
      await until('the new cluster runs', async () => /its CA is/.test((await command.run('status')).err));
      await reconnect();
    },
  };
}
