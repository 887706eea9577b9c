import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import t, { type Test } from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { isSet } from '../../kubernetes/api/objects/read-path.ts';
import { openInformers } from '../../kubernetes/client/machinery/informers.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { openContext } from '../../kubernetes/client/open-context.ts';
import { openCluster } from '../../kubernetes/controllers/testing/open-cluster.ts';
import { signDocument } from '../../machine/updates/source/signed-document.ts';
import { makeKey, makeRoot, type RootKeys } from '../../machine/updates/source/testing/source-keys.ts';
import { until } from '../../testing/until.ts';
import { readWarnings, serveRollout } from './requests.ts';
import { runRollout } from './run-rollout.ts';
import { readSource } from './source.ts';
import { fastClock } from './testing/fast-clock.ts';
import { SimulatedMachine } from './testing/simulated-machine.ts';

// The time limit is long, because the simulated machines wait for many minutes on their faster clock.
t.setTimeout(300_000);

const hash = 'a'.repeat(64);
const keys: RootKeys = { root: [makeKey()], index: makeKey(), image: makeKey() };

/** Serves an update source whose index the test can change. */
async function openSource(t: Test) {
  let number = 0;
  let reads = 0;
  let index = '';
  const publish = (...versions: readonly string[]): void => {
    number += 1;
    const content = {
      format: 'trivet-index-1',
      channel: 'stable',
      number,
      date: '2026-12-24T12:00:00Z',
      versions: versions.map((version) => ({
        name: 'kitchen',
        architecture: 'x86_64',
        target: 'cloud',
        version,
        file: { path: `files/${hash}.update`, sizeBytes: 1, sha256: hash },
      })),
    };
    index = JSON.stringify(signDocument(content, [keys.index]));
  };
  const server = createServer((request, response) => {
    const isIndex = request.url === '/updates/stable.json';
    if (isIndex) reads += 1;
    response.writeHead(isIndex ? 200 : 404).end(isIndex ? index : '');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  return { publish, countReads: () => reads, url: `http://127.0.0.1:${port}/updates/` };
}

/** Opens a cluster of three simulated machines that is led by `n1`. Time passes `factor` times faster. */
async function openSite(t: Test, isGood: (version: string) => boolean, factor = 600) {
  const { client, server } = await openCluster(t);
  const source = await openSource(t);
  const clock = fastClock(factor);
  const log = createLog(() => {});
  const started: string[] = [];
  const facts = { url: source.url, channel: 'stable', root: makeRoot(1, keys) };
  const machines: SimulatedMachine[] = [];
  for (const name of ['n1', 'n2', 'n3']) {
    await client.create(resources.nodes, { kind: 'Node', apiVersion: 'v1', metadata: { name } });
    const onStart = (version: string): void => void started.push(`${name} ${version}`);
    machines.push(new SimulatedMachine({ name, client, clock, log, source: facts, isGood, onStart }));
  }
  t.teardown(() => {
    for (const machine of machines) machine.stop();
  });
  /** Starts the rollout, as if a new node had taken it over. The returned controller ends it. */
  const lead = (): AbortController => {
    const term = new AbortController();
    const dependencies = { clock, random: Math.random, log, signal: term.signal };
    // The usual informers need roles that do not exist in this cluster.
    const informers = openInformers({ client, ...dependencies });
    void runRollout(
      { ...openContext({ server, ...dependencies }), informers },
      {
        client,
        cluster: () => ({
          id: 'c',
          isHighlyAvailable: machines.every(({ isOnline }) => isOnline),
          members: machines.map(({ name, isOnline }) => {
            return { name, isOnline, role: 'voter', isLeader: name === 'n1' };
          }),
        }),
        settings: () => ({
          automatic: true,
          windows: [],
          timeZone: 'UTC',
          rules: { drainMilliseconds: 900_000, isStrict: false, settleMilliseconds: 600_000 },
        }),
        read: ({ url, channel, root }, { roots, indexNumber }) =>
          readSource({ url, channel, firstRoot: root, knownRoots: roots, indexNumber }),
      },
    );
    t.teardown(() => term.abort());
    return term;
  };
  return { client, source, machines, started, lead };
}

t.test(
  'a cluster updates all machines, the leader last, even if another node takes over the rollout',
  async (t) => {
    const { client, source, machines, started, lead } = await openSite(t, () => true);
    source.publish('1', '2');
    const first = lead();
    await until('the first machine has started the new version', () => started.length === 1);
    first.abort();
    lead();
    await until('all machines run the new version', () =>
      machines.every(({ system }) => system.version === '2'),
    );
    t.same(started, ['n2 2', 'n3 2', 'n1 2']);
    await until('the update is over', async () => {
      const { text } = await serveRollout(client, { action: 'status' });
      return text === 'No machine needs an update.';
    });
    const { items } = await client.list({ ...resources.nodes, namespace: '' });
    t.same(
      items.map(({ spec }) => isSet(spec as object, 'unschedulable')),
      [false, false, false],
      'no node is cordoned any more',
    );
  },
);

t.test('a version that fails is tried on one machine only, until an operator retries it', async (t) => {
  let isRepaired = false;
  const { client, source, machines, started, lead } = await openSite(t, () => isRepaired);
  source.publish('2');
  lead();
  const problems = async (): Promise<readonly string[]> =>
    (await serveRollout(client, { action: 'status' })).problems;
  await until('the failure is reported', async () => (await problems()).length === 1);
  t.match(await problems(), [/Version 2 failed on n2.*trivet update now --retry/]);
  t.match(await readWarnings(client), [/^Updates: Version 2 failed on n2/]);
  t.same(started, ['n2 2']);
  t.ok(machines.every(({ system }) => system.version === '1'));
  isRepaired = true;
  await serveRollout(client, { action: 'now', retry: true });
  await until('all machines run the new version', () =>
    machines.every(({ system }) => system.version === '2'),
  );
  t.same(await problems(), []);
});

t.test('an operator can pause the updates, and set the highest version', async (t) => {
  const { client, source, machines, started, lead } = await openSite(t, () => true);
  source.publish('2', '3');
  await serveRollout(client, { action: 'pause' });
  await serveRollout(client, { action: 'pin', version: '2' });
  lead();
  await until('the cluster knows the new version', async () =>
    /is available .* paused/.test((await serveRollout(client, { action: 'status' })).text),
  );
  t.same(started, []);
  await serveRollout(client, { action: 'resume' });
  await until('all machines run version 2', () => machines.every(({ system }) => system.version === '2'));
  t.notOk(started.some((text) => text.endsWith('3')));
});

t.test('each request of an operator makes the cluster read its source at once', async (t) => {
  const { client, source, lead } = await openSite(t, () => true, 200);
  source.publish('1');
  lead();
  for (const count of [1, 2, 3]) {
    await until('the source is read', () => source.countReads() === count, 10);
    await serveRollout(client, { action: 'now', retry: false });
  }
});
