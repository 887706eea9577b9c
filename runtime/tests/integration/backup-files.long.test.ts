/** Restores backup files across versions and across sites, with agents as processes. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { Command } from '../../testing/command.ts';
import { homeEnvironment, runtimeCommand, trivetAt } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { makeOperator } from './testing/kubectl.ts';
import { unpackReleasedProgram } from './testing/released.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(900_000);

async function startNode(t: Test, options: Omit<Parameters<typeof makeNodes>[1], 'size'>): Promise<TestNode> {
  const [node] = (await makeNodes(t, { size: 1, ...options })) as [TestNode];
  node.start();
  await until('the agent answers', () => node.status());
  return node;
}

async function readAfterRestore(node: TestNode): Promise<string> {
  await until('the agent has stopped', async () => !node.running);
  node.start();
  return await until('the key is back', () => trivetAt(node).output(['kv', 'get', 'door']));
}

for (const [version, commit] of Object.entries(releasedCommits))
  await t.test(`a file of version ${version} is restored`, async (t) => {
    const program = unpackReleasedProgram(t, commit, t.testdir());
    if (program === null) return;
    const source = await startNode(t, { expect: 1, programOf: () => program });
    await until('the node takes a write', () => source.put('door', 'sesame'));
    const file = path.join(source.directory, 'backup');
    await new Command('trivet', [program]).output(['backup', file, '--socket', source.socket]);
    await source.stop('SIGKILL');
    const blank = await startNode(t, {});
    await trivetAt(blank).output(['restore', file, '--confirm', 'test']);
    t.match(await readAfterRestore(blank), /^sesame$/m);
  });

await t.test('the backup before an update is encrypted, and returns to version 0.5.0', async (t) => {
  const directory = t.testdir();
  const program = unpackReleasedProgram(t, releasedCommits['0.5.0'], directory);
  if (program === null) return;
  const { name, key } = makeOperator(t, directory);
  const options = { more: { operators: [{ name, key }] }, programOf: () => program };
  const trivet = runtimeCommand.with({ cwd: directory, env: homeEnvironment(`${directory}/operator`) });
  const source = await startNode(t, { ...options, expect: 1 });
  await until('the node takes a write', () => source.put('door', 'sesame'));
  t.match(await trivet.output(['backup', 'file', '--server', source.address]), /opens with: .*operator\.key/);
  t.notOk(readFileSync(`${directory}/file`).includes('sesame'));
  await source.stop('SIGKILL');
  const blank = await startNode(t, options);
  await trivet.output(['restore', 'file', '--confirm', 'test', '--socket', blank.socket]);
  t.match(await readAfterRestore(blank), /^sesame$/m);
});

await t.test('an operator’s key restores the Secrets of a namespace at another site', async (t) => {
  const directory = t.testdir();
  const [ada, bea] = ['ada', 'bea'].map((name) => ({ ...makeOperator(t, path.join(directory, name)), name }));
  const start = (secret: string, { name, key } = ada!) =>
    startNode(t, {
      api: true,
      more: { operators: [{ name, key }] },
      clusterOf: () => ({ name: 'test', secret, expect: 1 }),
    });
  const source = await start('the secret of the first site');
  await until('there is a namespace', () => ada!.output(source, 'create', 'namespace', 'shop'));
  await ada!.output(
    source,
    '-n',
    'shop',
    'create',
    'secret',
    'generic',
    'door',
    '--from-literal=word=sesame',
  );
  await trivetAt(source).output(['backup', `${directory}/file`]);
  await source.stop('SIGKILL');
  const other = await start('the secret of the second site', bea);
  await until('the API answers', () => bea!.output(other, 'get', 'namespace', 'default'));
  const identity = ['--identity', `${directory}/ada/operator/trivet/operator.key`];
  await trivetAt(other).output(['restore', `${directory}/file`, '--namespace', 'shop', ...identity]);
  t.equal(
    await bea!.output(other, '-n', 'shop', 'get', 'secret', 'door', '-o', 'jsonpath={.data.word}'),
    btoa('sesame'),
  );
});
