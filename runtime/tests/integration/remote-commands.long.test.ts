/** Runs the commands for nodes from another computer, with an operator's key. */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { provideOperatorKey } from '../../cluster/operator/operator-key.ts';
import type { Output } from '../../testing/command.ts';
import { kubectlCommand } from '../../testing/commands.ts';
import { mainFile } from '../../testing/program.ts';
import { until } from '../../testing/until.ts';
import { makePerson, trivet } from './testing/person.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(300_000);

/** Starts a member with the Kubernetes API, and a machine that waits for its cluster. */
async function start(t: Test) {
  t.testdir({});
  const { home, publicKey } = makePerson(t, 'home');
  const [member, waiting] = (await makeNodes(t, {
    size: 2,
    api: true,
    expect: 1,
    more: { operators: [{ name: 'ada', key: publicKey }] },
    bootOf: (index) => (index === 0 ? undefined : ''),
  })) as [TestNode, TestNode];
  member.start();
  waiting.start();
  const run = (node: TestNode, ...words: readonly string[]): Promise<Output> =>
    trivet(home, ...words, '--server', node.address);
  await until('the member leads, and the other machine answers', async () => {
    const { leader } = await member.status();
    return leader !== null && (await run(waiting, 'status')).code === 0 ? true : null;
  });
  return { home, member, waiting, run };
}

t.test('an operator uses the commands of a node from another computer', async (t) => {
  const { home, member, waiting, run } = await start(t);
  const expect = async (
    node: TestNode,
    words: readonly string[],
    wanted: Partial<Record<keyof Output, unknown>>,
  ) => t.match(await run(node, ...words), { code: 0, ...wanted }, `trivet ${words.join(' ')}`);

  await expect(member, ['kv', 'put', 'a', '007'], { out: /^revision/ });
  await expect(member, ['kv', 'get', 'a'], { out: '007\n' });
  await expect(member, ['nodes'], { out: /voter +online/ });
  await expect(member, ['ca', 'status'], { out: /^authority: / });
  await expect(member, ['config', 'set', 'cluster.evictAfterSeconds', '60'], { out: /is 60 in the whole/ });
  await expect(member, ['config', '--explain'], { out: /cluster\.name/ });
  await expect(member, ['backup', 'b'], { out: /complete and verified/ });
  t.ok(existsSync(path.join(home, 'b')));
  await expect(member, ['support-bundle', 's.tar.gz'], { out: /Secrets were removed/ });
  const noImage = /possible only on a machine with an image of Trivet|does not run a Trivet image/;
  await expect(member, ['reboot'], { code: 1, err: noImage });
  await expect(member, ['reset'], { code: 1, err: noImage });
  await expect(member, ['update', 'install', 'b'], { code: 1, err: noImage });
  await expect(member, ['update', 'install'], { code: 2, err: /Usage/ });
  await expect(member, ['recover'], { code: 1, err: /there is nothing to recover/ });
  await expect(waiting, ['kv', 'get', 'a'], { code: 1, err: /belongs to no cluster yet/ });

  const token = (await run(member, 'token', 'create')).out.trim();
  const joined = await run(waiting, 'join', member.address, '--token', token);
  t.match(joined, { code: 0, out: /is now a member of test/ }, joined.err);
  await until('both are members', async () => ((await member.status()).nodes.length === 2 ? true : null));

  const logged = member.output.split('\n').filter((line) => line.includes('an operator sent a request'));
  t.match(logged[0], 'operator=ada request=kv.put key=a');
  t.notMatch(logged.join('\n'), /007|t1-/, 'values and tokens are not logged');
  t.ok(logged.some((line) => line.includes('request=token action=create')));
});

t.test('a command finds the right one among the keys of several recipes, in any folder', async (t) => {
  const { home, member, run } = await start(t);
  const [personal, own] = [path.join(home, 'trivet'), path.join(home, 'trivet/keys/shop')];
  mkdirSync(own, { recursive: true });
  for (const name of ['operator.key', 'operator.pub'])
    renameSync(path.join(personal, name), path.join(own, name));
  rmSync(path.join(personal, 'known-clusters'), { recursive: true, force: true });
  for (const other of [personal, path.join(home, 'trivet/keys/bakery')]) provideOperatorKey(other);
  t.match(await run(member, 'kv', 'put', 'a', 'b'), { code: 0 });
  t.match(
    await trivet(home, 'kv', 'get', 'a', '--cluster', 'test'),
    { code: 0, out: /^b$/m },
    'the site is remembered',
  );
  rmSync(own, { recursive: true });
  t.match(await run(member, 'status'), { code: 1, err: /knows no operator with this key/ });
});

t.test('an operator watches keys, and gives a colleague access that can be revoked', async (t) => {
  const { home, member, run } = await start(t);
  const watch = spawn(process.execPath, [mainFile, 'kv', 'watch', 'w', '--server', member.address], {
    cwd: home,
    env: { PATH: process.env.PATH, HOME: home, XDG_CONFIG_HOME: home },
  });
  t.teardown(() => watch.kill('SIGKILL'));
  let seen = '';
  watch.stdout.on('data', (chunk: Buffer) => (seen += chunk.toString()));
  await until('the watch reports a change', async () => {
    await member.put('w', 'x');
    return seen.includes('put w x') ? true : null;
  });

  const api = ['--api-port', String(member.apiPort)];
  const make = (...words: readonly string[]) => run(member, 'kubeconfig', ...api, ...words);
  await until('the API answers', async () => (await make('--out', 'own', '--force')).code === 0 || null);
  const grace = async (file: string, ...words: readonly string[]): Promise<boolean> =>
    (await kubectlCommand(path.join(home, file)).run(words)).code === 0;
  await until('the API has its roles', () => grace('own', 'get', 'clusterrole', 'view', 'edit'));
  t.match(await make('--user', 'grace', '--role', 'viw', '--out', 'g'), {
    code: 1,
    err: /no ClusterRole "viw"/,
  });
  const given = await make('--user', 'grace', '--out', 'g');
  t.match(given, { code: 0, err: /valid for grace, with the role view/ });
  // A controller fills in the rules of the role.
  await until('the colleague can read', () => grace('g', 'get', 'configmaps', '-A'));
  t.notOk(await grace('g', 'create', 'configmap', 'x'), 'view allows no changes');
  t.notOk(await grace('g', 'get', 'secrets', '-A'));
  t.match(await make('--revoke', 'grace'), { code: 0, out: /^grace has no rights/ });
  await until(
    'the old kubeconfig is refused',
    async () => !(await grace('g', 'get', 'configmaps', '-A')) || null,
  );
  const editor = ['--user', 'grace', '--role', 'edit', '--out', 'h'];
  t.match(await make(...editor), { code: 1, err: /also applies to kube-system/ });
  t.match(await make(...editor, '--allow-takeover'), { code: 0 });
  await until('the new kubeconfig works', () => grace('h', 'create', 'configmap', 'x'));
  t.notOk(await grace('g', 'get', 'configmaps', '-A'), 'the old kubeconfig still has no rights');
  t.match(await make('--merge'), { code: 0, err: /\.kube\/config is valid/ });
  t.match(readFileSync(path.join(home, '.kube/config'), 'utf8'), 'current-context: test');
  rmSync(path.join(home, 'g'));
});
