import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { parse } from 'yaml';
import { formatKubeconfig } from './kubeconfig.ts';
import { mergeKubeconfig, usualKubeconfig } from './merge-kubeconfig.ts';

const own = formatKubeconfig({
  cluster: 'kitchen',
  nodes: [{ name: 'a', host: '192.0.2.1', port: 6443 }],
  operator: 'ada',
  certificate: 'C',
  caCertificate: 'CA',
  privateKey: 'K',
});

t.test('mergeKubeconfig keeps other clusters, and replaces entries with the same name', async (t) => {
  const file = path.join(t.testdir({}), '.kube', 'config');
  mergeKubeconfig(file, own);
  t.equal(statSync(file).mode & 0o777, 0o600);
  const before = parse(readFileSync(file, 'utf8'));
  writeFileSync(
    file,
    JSON.stringify({
      ...before,
      preferences: { colors: true },
      'current-context': 'work',
      users: [...before.users, { name: 'grace@work', user: { token: 'x' } }],
      contexts: [{ name: 'work', context: { cluster: 'work', user: 'grace@work' } }],
    }),
  );
  mergeKubeconfig(file, own.replaceAll('192.0.2.1', '192.0.2.9'));
  const merged = parse(readFileSync(file, 'utf8'));
  t.match(merged, { preferences: { colors: true }, 'current-context': 'kitchen' });
  t.same(
    merged.users.map(({ name }: { name: string }) => name),
    ['grace@work', 'ada@kitchen'],
  );
  t.same(
    merged.contexts.map(({ name }: { name: string }) => name),
    ['work', 'kitchen', 'kitchen-a'],
  );
  t.match(merged.clusters, [{ cluster: { server: 'https://192.0.2.9:6443' } }, Object]);
});

t.test('mergeKubeconfig changes nothing if the file is not a kubeconfig', async (t) => {
  const directory = t.testdir({ config: 'clusters: [x]\n' });
  const file = path.join(directory, 'config');
  t.throws(() => mergeKubeconfig(file, own), { message: /is not a kubeconfig\. Nothing was changed/ });
  t.equal(readFileSync(file, 'utf8'), 'clusters: [x]\n');
  t.throws(() => mergeKubeconfig(path.join(file, 'x'), own));
  t.same(readdirSync(directory), ['config']);
  t.notOk(existsSync(`${file}.${process.pid}`));
});

t.test('usualKubeconfig is the file that kubectl writes to', async (t) => {
  t.equal(usualKubeconfig({ KUBECONFIG: '/a:/b', HOME: '/home/ada' }), '/a');
  t.equal(usualKubeconfig({ KUBECONFIG: '', HOME: '/home/ada' }), '/home/ada/.kube/config');
});
