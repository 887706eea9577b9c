/**
 * Runs agents as processes, and checks that Secrets survive a backup and a recovery, and that a backup does
 * not contain them in plain text.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { provideOperatorKey } from '../../cluster/operator/operator-key.ts';
import { homeEnvironment, trivetAt } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { makeOperator, type Operator } from './testing/kubectl.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const password = 'correct-horse-battery-staple';
const inBase64 = Buffer.from(password).toString('base64');

/**
 * Creates two operators. The second one uses the cluster after it was restored, because the first one's
 * kubeconfig names the old CA.
 */
function operatorsOf(t: Test): { before: Operator; after: Operator; more: Record<string, unknown> } {
  const home = t.testdir();
  const [before, after] = ['before', 'after'].map((name) => makeOperator(t, path.join(home, name))) as [
    Operator,
    Operator,
  ];
  const operators = [
    { name: 'ada', key: before.key },
    { name: 'bea', key: after.key },
  ];
  return { before, after, more: { operators } };
}

async function makeSecret({ kubectl }: Operator, node: TestNode): Promise<void> {
  await until('there is a namespace to write to', async () => {
    return (await kubectl(node, ['get', 'namespace', 'default'])).code === 0;
  });
  await kubectl(node, ['create', 'secret', 'generic', 'door', `--from-literal=password=${password}`]);
  await kubectl(node, ['create', 'configmap', 'sign', '--from-literal=k=v']);
}

function readSecret({ kubectl }: Operator, node: TestNode) {
  return kubectl(node, ['get', 'secret', 'door', '-o', 'jsonpath={.data.password}']);
}

t.test(
  'an unencrypted backup contains Secrets only in encrypted form, and a machine with the same enrolment secret restores them',
  async (t) => {
    const { before, after, more } = operatorsOf(t as Test);
    const [source] = (await makeNodes(t as Test, { size: 1, expect: 1, api: true, more })) as [TestNode];
    source.start();
    await makeSecret(before, source);
    t.match(await readSecret(before, source), { code: 0, out: inBase64 });
    const token = await until('the default service account exists', async () => {
      const said = await before.kubectl(source, ['create', 'token', 'default']);
      return said.code === 0 ? said.out.trim() : null;
    });
    const file = path.join(source.directory, 'backup');
    const made = await trivetAt(source).run(['backup', file, '--unencrypted']);
    t.match(made, { code: 0, out: /complete and verified/ });
    t.notMatch(made.out, /warning/);
    t.match(JSON.parse((await trivetAt(source).run(['restore', file, '--check', '--json'])).out), {
      secrets: true,
    });
    const bytes = readFileSync(file);
    for (const text of [password, inBase64])
      t.notOk(bytes.includes(text), 'the Secret is not readable in the backup');
    t.ok(bytes.includes('"name":"sign"'), 'other objects are readable in the backup');
    await source.stop('SIGKILL');

    const [first] = (await makeNodes(t as Test, { size: 1, api: true, more })) as [TestNode];
    first.start();
    await until('the new agent answers', async () => (await first.status()).self.state === 'blank');
    t.match(await trivetAt(first).run(['restore', file, '--confirm', 'test']), { code: 0 });
    await until('the agent has stopped', async () => !first.running);
    first.start();
    await until('the Secret can be read', async () => (await readSecret(after, first)).out === inBase64);
    const asAccount = await after.kubectl(
      first,
      ['create', '-o', 'jsonpath={.status.user.username}', '-f', '-'],
      { input: tokenReview(token) },
    );
    t.match(
      asAccount,
      { code: 0, out: 'system:serviceaccount:default:default' },
      'tokens of accounts are still valid',
    );
    await first.stop('SIGKILL');
    first.start();
    await until(
      'the Secret can be read after a restart',
      async () => (await readSecret(after, first)).out === inBase64,
    );
  },
);

function tokenReview(token: string): string {
  return JSON.stringify({
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    spec: { token },
  });
}

t.test('a machine with another enrolment secret can restore a backup only without its Secrets', async (t) => {
  const { before, after, more } = operatorsOf(t as Test);
  const [source] = (await makeNodes(t as Test, { size: 1, expect: 1, api: true, more })) as [TestNode];
  source.start();
  await makeSecret(before, source);
  const file = path.join(source.directory, 'backup');
  t.match(await trivetAt(source).run(['backup', file, '--unencrypted']), { code: 0 });
  await source.stop('SIGKILL');

  const cluster = { name: 'test', secret: 'another secret, which is long enough', expect: 3 };
  const [first] = (await makeNodes(t as Test, {
    size: 1,
    api: true,
    more,
    clusterOf: () => cluster,
  })) as [TestNode];
  first.start();
  await until('the new agent answers', async () => (await first.status()).self.state === 'blank');
  const refused = await trivetAt(first).run(['restore', file, '--confirm', 'test']);
  t.match(refused, { code: 1, err: /Secrets that this machine cannot read.*--without-secrets/s });
  t.ok(first.running);
  t.match(await first.status(), { self: { state: 'blank' } });
  t.match(await trivetAt(first).run(['restore', file, '--confirm', 'test', '--without-secrets']), {
    code: 0,
  });
  await until('the agent has stopped', async () => !first.running);
  first.start();
  const { kubectl } = after;
  await until('all other objects are there', async () => {
    return (await kubectl(first, ['get', 'configmap', 'sign'])).code === 0;
  });
  t.match(await kubectl(first, ['get', 'secrets', '-n', 'default', '-o', 'name']), { code: 0, out: '' });
  await kubectl(first, ['create', 'secret', 'generic', 'door', `--from-literal=password=${password}`]);
  t.match(await readSecret(after, first), { code: 0, out: inBase64 });
});

t.test(
  'a backup reveals nothing without a key, and one operator’s key restores it with its Secrets',
  async (t) => {
    const { before, after, more } = operatorsOf(t as Test);
    const [source] = (await makeNodes(t as Test, { size: 1, expect: 1, api: true, more })) as [TestNode];
    source.start();
    await makeSecret(before, source);
    const [limited, reader] = ['backup', 'read'].map((name) =>
      provideOperatorKey(path.join(source.directory, name)),
    );
    await source.request('team', { action: 'add', name: 'cron', key: limited!.publicKey, role: 'backup' });
    await source.request('team', { action: 'add', name: 'eve', key: reader!.publicKey, role: 'read' });
    const file = path.join(source.directory, 'site.backup');
    const report = await trivetAt(source).output(['backup', file]);
    await source.stop('SIGKILL');
    const bytes = readFileSync(file);
    for (const text of [password, inBase64, '"name":"sign"', 'SQLite format', 'clusterName'])
      t.notOk(bytes.includes(text), `${text} is not readable`);
    t.match(report, /opens with: the key of ada, .*bea, .*cron\n/);

    const cluster = { name: 'test', secret: 'another secret, which is long enough', expect: 3 };
    const [first] = (await makeNodes(t as Test, { size: 1, api: true, more, clusterOf: () => cluster })) as [
      TestNode,
    ];
    first.start();
    await until('the new agent answers', async () => (await first.status()).self.state === 'blank');
    const restore = (home: string, ...words: string[]) =>
      trivetAt(first)
        .with({ env: homeEnvironment(home) })
        .run(['restore', file, '--confirm', 'test', ...words]);
    for (const words of [[], ['--identity', reader!.file]])
      t.match(await restore(first.directory, ...words), { code: 1, err: /encrypted to the operators/ });
    t.match(await restore(first.directory, '--identity', limited!.file), {
      code: 1,
      err: /Secrets that this/,
    });
    t.match(await restore(path.join(t.testdirName, 'after/operator')), { code: 0 });
    await until('the agent has stopped', async () => !first.running);
    first.start();
    await until('the Secret can be read', async () => (await readSecret(after, first)).out === inBase64);
  },
);

t.test('the backup of a site without operators needs its enrolment secret', async (t) => {
  const cluster = { name: 'test', secret: 'the secret of a site without operators', expect: 1 };
  const [node] = (await makeNodes(t as Test, { size: 1, clusterOf: () => cluster })) as [TestNode];
  node.start();
  await until('the node takes a write', () => node.put('door', password));
  const [file, words] = [path.join(node.directory, 'backup'), path.join(node.directory, 'words')];
  t.match(await trivetAt(node).output(['backup', file]), /opens with: the cluster’s enrolment secret/);
  t.notOk(readFileSync(file).includes(password));
  const check = (...more: string[]) => trivetAt(node).run(['restore', file, '--check', ...more]);
  t.match(await check(), { code: 0 });
  await node.stop('SIGKILL');
  t.match(await check(), { code: 1, err: /enrolment secret of the cluster test/ });
  writeFileSync(words, cluster.secret);
  t.match(await check('--passphrase-file', words), { code: 0, out: /complete and verified/ });
});

t.test('a recovered cluster keeps its Secrets, and a node that joins it can read them', async (t) => {
  const { before, after, more } = operatorsOf(t as Test);
  const nodes = await makeNodes(t as Test, { size: 3, api: true, more });
  const [a, b, c] = nodes as [TestNode, TestNode, TestNode];
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  await makeSecret(before, a);
  await Promise.all([b.stop('SIGKILL'), c.stop('SIGKILL')]);
  await until('the remaining node has no leader', async () => (await a.status()).leader === null);
  const plan = await trivetAt(a).run(['recover']);
  t.notMatch(plan.out, /Secrets/, 'the plan does not warn about Secrets, because a voter has their keys');
  t.match(await trivetAt(a).run(['recover', '--confirm', 'test']), { code: 0 });
  await until('the agent has stopped', async () => !a.running);
  a.start();
  await until(
    'the recovered node returns the Secret',
    async () => (await readSecret(after, a)).out === inBase64,
  );
  b.start();
  await until('the agent of the former member stops', async () => !b.running);
  b.start();
  await until(
    'the node that joins can read the Secret',
    async () => (await readSecret(after, b)).out === inBase64,
  );
});
