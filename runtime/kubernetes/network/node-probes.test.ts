import t, { type Test } from 'tap';
import { type Clock, realClock } from '../../base/clock.ts';
import { createLog } from '../../base/logging/log.ts';
import { fakeClock } from '../../testing/fake-clock.ts';
import { until } from '../../testing/until.ts';
import { openInformers } from '../client/machinery/informers.ts';
import { resources } from '../client/object-ref.ts';
import { openCluster } from '../controllers/testing/open-cluster.ts';
import type { Members } from './members.ts';
import { type Probe, probeNodes } from './node-probes.ts';
import { object } from './testing/lab.ts';

/** Probes two other nodes from node-1. */
async function startProbes(
  t: Test,
  probe: Probe,
  members: Partial<Members> = {},
  clock: Clock = realClock,
): Promise<ReturnType<typeof probeNodes>> {
  const { client } = await openCluster(t);
  for (const number of [1, 2, 3]) {
    const podCIDRs = [`10.42.${number}.0/24`];
    const spec = { podCIDR: podCIDRs[0], podCIDRs };
    await client.create(resources.nodes, object('Node', `node-${number}`, { spec }));
  }
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const log = createLog(() => {});
  const { signal } = ending;
  return probeNodes(
    {
      nodeName: 'node-1',
      informers: openInformers({ client, clock, random: Math.random, log, signal }),
      members: { isOnline: () => true, listen: () => {}, ...members },
      clock,
      signal,
    },
    probe,
  );
}

t.test('probeNodes reports a node that stops answering, and one that answers again', async (t) => {
  const answering = new Set(['10.42.2.1']);
  const probed = new Set<string>();
  let changes = 0;
  const members = await startProbes(t, async (address) => {
    probed.add(address);
    return answering.has(address);
  });
  members.listen(() => {
    changes += 1;
  });
  await until('both other nodes were probed', async () => probed.size === 2);
  t.ok(members.isOnline('node-2'));
  answering.clear();
  await until('node 2 is silent', async () => !members.isOnline('node-2'));
  t.equal(changes, 1);
  t.ok(members.isOnline('node-3'), 'a node that has never answered counts as online');
  answering.add('10.42.2.1');
  await until('node 2 is back', async () => members.isOnline('node-2'));
  t.equal(changes, 2);
  t.notOk(probed.has('10.42.1.1'), 'a node does not probe itself');
});

t.test(
  'probeNodes reports a node when the first of three open probes fails, but not after an answer',
  async (t) => {
    const open: ((hasAnswered: boolean) => void)[] = [];
    const members = await startProbes(t, (address) =>
      address === '10.42.2.1' ? new Promise((resolve) => open.push(resolve)) : Promise.resolve(true),
    );
    const end = async (index: number, hasAnswered: boolean): Promise<void> => {
      open[index]?.(hasAnswered);
      await new Promise(setImmediate);
    };
    await until('a probe was sent', async () => open.length >= 1);
    await end(0, true);
    const first = open.length;
    await until('three probes are open', async () => open.length >= first + 3);
    await end(first + 2, true);
    await end(first, false);
    t.ok(members.isOnline('node-2'), 'a later probe was answered');
    const next = open.length;
    await until('three more probes are open', async () => open.length >= next + 3);
    await end(next, false);
    t.notOk(members.isOnline('node-2'));
  },
);

t.test('probeNodes keeps a machine that answers without its agent, until it loses power', async (t) => {
  const clock = fakeClock();
  let hasPower = true;
  const probe: Probe = (address) =>
    hasPower ? Promise.resolve(address === '10.42.2.1') : new Promise(() => {});
  const machines = await startProbes(t, probe, { isOnline: () => false }, clock);
  await machines.probed;
  await clock.advance(60_000);
  t.same(['node-2', 'node-3'].map(machines.isOnline), [true, false]);
  t.same(['node-2', 'node-3'].map(machines.isRunning), [true, false]);
  await clock.advance(250_000);
  t.notOk(machines.isRunning('node-2'), 'an agent does not restart for ever');
  hasPower = false;
  await clock.advance(1_500);
  t.notOk(machines.isOnline('node-2'), 'no probe has to reach its time limit');
});

t.test('probeNodes follows only the probes while there is no leader', async (t) => {
  const clock = fakeClock();
  const stale = { isOnline: (name: string) => name === 'node-3', known: () => null };
  const machines = await startProbes(t, async (address) => address === '10.42.2.1', stale, clock);
  await machines.probed;
  await clock.advance(2_000);
  t.same(['node-2', 'node-3'].map(machines.isOnline), [true, false]);
});
