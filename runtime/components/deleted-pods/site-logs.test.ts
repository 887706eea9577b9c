import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { retireLogs } from '../../kubernetes/node/logs/kept-logs.ts';
import { peerWith } from '../runner/testing/peer.ts';
import { methods } from './methods.ts';
import { type LogSite, listDeleted, readDeleted } from './site-logs.ts';
import { start } from './start.ts';

/** The node n1 answers, n2 is its peer, and n3 is offline. */
function openSite(t: Test, { isPeerStarting = false } = {}) {
  const root = t.testdir({ n1: {}, n2: {} });
  const { calls = {} } = start({ config: () => ({ containers: { logs: path.join(root, 'n2') } }) } as never);
  const nodes = ['n1', 'n2', 'n3'].map((name) => ({ id: name, name }));
  const site: LogSite = {
    server: peerWith(isPeerStarting ? {} : calls).server,
    members: { isOnline: (name) => name !== 'n3' },
    status: async () => ({ self: nodes[0], nodes, leader: 'n1' }) as never,
    logs: path.join(root, 'n1'),
  };
  const remove = async (node: string, pod: string, ...runs: readonly string[][]): Promise<void> => {
    const directory = path.join(root, node, `${pod.replace('/', '_')}_uid`);
    mkdirSync(path.join(directory, 'main'), { recursive: true });
    for (const [restarts, lines] of runs.entries()) {
      const text = lines.map((line) => `2027-01-03T09:00:00Z stderr F ${line}\n`).join('');
      writeFileSync(path.join(directory, `main/${restarts}.log`), text);
    }
    retireLogs(directory);
    // The file system's clock has steps of some milliseconds.
    await pause(20);
  };
  return { site, remove };
}

t.test('any node reads a deleted pod, by its own name or by that of its workload', async (t) => {
  const { site, remove } = openSite(t);
  await remove('n1', 'shop/web-7d9c5b6f4-x2x4z', ['good']);
  await remove('n2', 'shop/web-5f6b8c7d9-bcdfg', ['first'], ['one', 'two']);
  t.has(await listDeleted(site), {
    pods: [{ node: 'n1' }, { node: 'n2', containers: ['main'] }],
    warnings: ['The deleted pods of n3 are missing. n3 is offline.'],
  });
  const read = async (pod: string, more = {}) =>
    (await readDeleted(site, methods.parse('deletedPods.read', { pod, ...more }))).logs[0]?.text;
  t.equal(await read('web'), 'one\ntwo\n');
  t.equal(await read('shop/web', { lines: 1 }), 'two\n');
  t.equal(await read('web', { previous: true }), 'first\n');
  t.equal(await read('web-7d9c5b6f4-x2x4z'), 'good\n');
  await t.rejects(read('other/web'), /No log of a deleted pod "other.web" is kept.*n3 is offline/);
  await t.rejects(read('../../etc'), /pod: must be NAME or NAMESPACE.NAME/);
  await remove('n1', 'test/web-0', Array(100).fill('x'.repeat(10_000)));
  await t.rejects(read('web'), /use one of shop.web, test.web/);
  t.match(await read('test/web'), /^\[earlier lines are left out\]\n(x{10000}\n){52}$/);
});

t.test('a member that does not answer is named', async (t) => {
  const { warnings } = await listDeleted(openSite(t, { isPeerStarting: true }).site);
  t.ok(
    warnings.includes(
      'The deleted pods of n2 are missing. n2 has not answered (the component does not run).',
    ),
  );
});
