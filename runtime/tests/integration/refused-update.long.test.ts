/** A member of a site that this version would break refuses to start, and its earlier version goes on. */
import { hash } from 'node:crypto';
import { globSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { protocol } from '../../base/protocol.ts';
import { requireNoObstacle } from '../../cli/install-obstacles.ts';
import { readRoster } from '../../cluster/members/roster.ts';
import { readStoppedState } from '../../datastore/read-stopped.ts';
import { installPaths } from '../../machine/install/paths.ts';
import { Command } from '../../testing/command.ts';
import { trivetAt } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { unpackReleasedProgram } from './testing/released.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

const timeout = 600_000;
t.setTimeout(3 * timeout);

/** SQLite makes an empty write-ahead log and its index even for a reader. */
function digestsOf({ dataDirectory }: TestNode): Record<string, string> {
  const files = globSync('**', { cwd: dataDirectory }).map((name) => path.join(dataDirectory, name));
  const stored = files.filter(
    (file) => statSync(file).isFile() && statSync(file).size > 0 && !file.endsWith('-shm'),
  );
  return Object.fromEntries(stored.map((file) => [file, hash('sha256', readFileSync(file))]));
}

async function openSite(t: Test, program: string, size = 3) {
  const nodes = await makeNodes(t, {
    size,
    api: true,
    more: { node: { containers: 'off' } },
    programOf: () => program,
  });
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  await until('the API has started', () => nodes[0]!.get('/registry/namespaces/default'), 60);
  await nodes[0]!.put('door', 'sesame');
  const restart = async (node: TestNode, by: string | undefined): Promise<void> => {
    await node.stop('SIGTERM');
    node.runBy(by);
    node.start();
    await untilHighlyAvailable([node]);
  };
  const expectRefusal = async (node: TestNode, advice: RegExp, back: string): Promise<void> => {
    // After a power cut, the newest facts are only in the log.
    await node.stop('SIGKILL');
    const before = digestsOf(node);
    node.runBy(undefined);
    node.start();
    await until('the agent answers', () => node.status());
    t.match(await trivetAt(node).output(['status']), advice);
    await node.stop('SIGTERM');
    t.strictSame(digestsOf(node), before, 'no file has changed');
    await restart(node, back);
    t.equal(await node.get('door'), 'sesame');
  };
  return { nodes: nodes as [TestNode, ...TestNode[]], restart, expectRefusal };
}

t.test(
  'a site of 0.4.0 is told to take 0.5.0 first, also while only some have it',
  { timeout },
  async (t) => {
    const directory = t.testdir({});
    const [fourth, fifth] = (['0.4.0', '0.5.0'] as const).map((one) =>
      unpackReleasedProgram(t, releasedCommits[one], directory),
    );
    if (!fourth || !fifth) return;
    const { nodes, restart, expectRefusal } = await openSite(t, fourth);
    await expectRefusal(nodes[0], /First update every machine to Trivet 0\.5\.0/, fifth);
    await expectRefusal(nodes[0], /First update every machine to Trivet 0\.5\.0/, fifth);
    for (const node of [...nodes.slice(1), nodes[0]]) await restart(node, fifth);
    await nodes[0].stop('SIGKILL');
    await restart(nodes[0], undefined);
    t.equal(await nodes[0].get('door'), 'sesame');
  },
);

t.test(
  'a site that began with 0.2.0 switches Kubernetes first, and is migrated last',
  { timeout },
  async (t) => {
    const directory = t.testdir({});
    const [second, fifth] = (['0.2.0', '0.5.0'] as const).map((one) =>
      unpackReleasedProgram(t, releasedCommits[one], directory),
    );
    if (!second || !fifth) return;
    const { nodes, restart, expectRefusal } = await openSite(t, second);
    const [first] = nodes;
    for (const node of [...nodes, first]) await restart(node, fifth);
    await expectRefusal(first, /trivet upgrade-kubernetes/, fifth);
    const words = ['upgrade-kubernetes', '--confirm', 'test', '--socket', first.socket];
    await until('the site has switched', () => new Command('trivet', [fifth]).output(words), 60);

    const readSettings = () => trivetAt(first).output(['config', 'settings']);
    for (const node of nodes) {
      t.notMatch(await readSettings(), /blockedForPods/, 'nothing is migrated while a member runs 0.5.0');
      await restart(node, undefined);
    }
    await until('the site is migrated', async () => (await first.status()).protocol === protocol);
    t.match(await readSettings(), /blockedForPods.*\[\]/);
    for (const node of nodes) await restart(node, fifth);
    t.match(await readSettings(), /blockedForPods.*\[\]/, '0.5.0 reads the migrated data');
    t.equal(await first.get('door'), 'sesame');
  },
);

t.test('a new machine in a site of 0.4.0 names the step, and takes nobody’s seat', { timeout }, async (t) => {
  const fourth = unpackReleasedProgram(t, releasedCommits['0.4.0'], t.testdir({}));
  if (!fourth) return;
  const options = { size: 3, expect: 2, api: true, more: { node: { containers: 'off' } } } as const;
  const nodes = await makeNodes(t, { ...options, programOf: (index) => (index < 2 ? fourth : undefined) });
  const [first, second, added] = nodes as [TestNode, TestNode, TestNode];
  for (const node of [first, second]) node.start();
  await until('the site takes a write', () => first.put('door', 'sesame'), 120);
  added.start();
  await untilHighlyAvailable([first], 120);
  await until(
    'it names the step',
    async () => /to Trivet 0\.5\.0/.test(await trivetAt(added).output(['status'])),
    120,
  );
  const { id } = await added.info();
  for (let leader = (await first.status()).leader; leader !== id; leader = (await added.status()).leader) {
    const old = (await first.info()).id === leader ? first : second;
    await old.stop('SIGKILL');
    await until(
      'another node leads',
      async () => ![null, leader].includes((await added.status()).leader),
      60,
    );
    old.start();
    await until('it is back', () => old.put('door', 'sesame'), 120);
  }
  await untilHighlyAvailable([first], 60);
  await added.stop('SIGKILL');
  await until('the old machines have a quorum', () => first.put('window', 'open'), 60);
  t.equal(await second.get('door'), 'sesame');
  t.notMatch(first.output + second.output, /deletes its data/);
});

t.test('trivet install sees what the running agent has just stored', { timeout }, async (t) => {
  const directory = t.testdir({});
  const [fourth, fifth] = (['0.4.0', '0.5.0'] as const).map((one) =>
    unpackReleasedProgram(t, releasedCommits[one], directory),
  );
  if (!fourth || !fifth) return;
  const [node] = (await makeNodes(t, { size: 1, expect: 1, programOf: () => fourth })) as [TestNode];
  const files = { [installPaths.data]: 'data', [installPaths.ownConfig]: 'config.json' } as Record<
    string,
    string
  >;
  const machine = { at: (file: string) => path.join(node.directory, files[file] ?? file) };
  node.start();
  await until('the node takes a write', () => node.put('door', 'sesame'), 120);
  // Data without members is no site yet.
  await until('the leader has stored its members', async () => {
    using state = await readStoppedState(node.dataDirectory);
    return state !== null && readRoster(state.view).length > 0;
  });
  await t.rejects(requireNoObstacle(machine), /First update every machine/);
  await node.stop('SIGTERM');
  node.runBy(fifth);
  node.start();
  await t.resolves(until('the obstacle is gone', () => requireNoObstacle(machine).then(() => true), 60));
});
