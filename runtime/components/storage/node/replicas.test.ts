import { existsSync } from 'node:fs';
import path from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import t, { type Test } from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { sampleRecord } from '../testing/samples.ts';
import { newVolume } from '../volume-object.ts';
import { Replicas } from './replicas.ts';

function nodeWith(directory: string, known: () => ApiObject | null) {
  return {
    name: 'a',
    directories: { pods: directory, kubelet: directory, run: directory },
    records: { known, read: async () => known() },
    links: { isReady: true },
    signal: new AbortController().signal,
    clock: { now: () => 0 },
    isOnline: () => true,
    hasQuorum: () => true,
    log: { info: () => {} },
  };
}

t.test('a copy that is being released takes no step, although its volume appears', async (t) => {
  const directory = t.testdir();
  const volume = newVolume('volume', {}, sampleRecord({ writer: 'a' }));
  let known: ApiObject | null = volume;
  const volumes = { listen: () => {}, hasSynced: () => true, lister: { all: () => [volume] } };
  const replicas = new Replicas(nodeWith(directory, () => known) as never, volumes as never, {} as never);
  await replicas.tidy();
  const old = replicas.all()[0]!;
  const release = Promise.withResolvers<void>();
  const steps: unknown[] = [];
  Object.assign(old.actor, {
    release: () => release.promise,
    act: async (step: unknown) => steps.push(step),
  });
  Object.assign(old.actor.drbd, { state: () => ({ connection: 'StandAlone', disk: 'UpToDate' }) });

  known = null;
  const tidying = replicas.tidy();
  await nextTurn();
  known = volume;
  old.look();
  release.resolve();
  await tidying;
  old.look();
  await old.work;
  t.strictSame(steps, []);
  t.equal(replicas.all().length, 1);
  t.not(replicas.all()[0], old, 'a new replica takes over');
});

t.test('a volume that returns while its deletion is read keeps its files', async (t) => {
  const saved = JSON.stringify({ id: 1, origin: 'cluster/uid', record: sampleRecord() });
  const directory = t.testdir({ replicas: { volume: { data: '', 'copy.json': saved } } });
  const volume = newVolume('volume', {}, sampleRecord());
  let known: ApiObject | null = null;
  const listeners: ((change: object) => void)[] = [];
  const listen = listeners.push.bind(listeners);
  const volumes = { listen, hasSynced: () => true, lister: { all: () => [volume] } };
  const deletions = Promise.withResolvers<object>();
  const client = { find: () => deletions.promise };
  const replicas = new Replicas(nodeWith(directory, () => known) as never, volumes as never, client as never);
  Object.assign(replicas.all()[0]!.actor, { release: async () => {} });

  const tidying = replicas.tidy();
  await nextTurn();
  known = volume;
  listeners[0]!({ next: volume });
  t.equal(replicas.all().length, 0, 'no replica begins while the folder is tidied');
  deletions.resolve({ data: { deletions: '[{"uid":"uid","current":[1]}]' } });
  await tidying;
  t.ok(existsSync(path.join(directory, 'replicas/volume/data')));
  t.equal(replicas.all().length, 1);
});

t.test('a device that hangs or fails does not stop the tidying of other copies', async (t) => {
  const names = ['hangs', 'fails', 'works'];
  const all = names.map((name, minor) => newVolume(name, {}, sampleRecord({ minor })));
  const known = (name: string) => all.find(({ metadata }) => metadata.name === name) ?? null;
  const node = { ...nodeWith(t.testdir(), () => null), records: { known } };
  const volumes = { listen: () => {}, hasSynced: () => true, lister: { all: () => all } };
  const replicas = new Replicas(node as never, volumes as never, {} as never);
  await replicas.tidy();
  const tries: number[] = [];
  const outcomes = [() => new Promise(() => {}), () => Promise.reject(new Error('busy')), async () => {}];
  for (const { actor } of replicas.all()) {
    const { minor } = actor.drbd;
    const takeDown = () => {
      tries.push(minor);
      return outcomes[minor]!();
    };
    Object.assign(actor, { takeDown });
  }

  node.name = 'without-copies';
  await t.rejects(replicas.tidy(), /busy/);
  await t.rejects(replicas.tidy(), /busy/);
  t.strictSame(tries, [0, 1, 2, 1], 'only the failed one is tried again');
  t.strictSame(
    replicas.all().map(({ actor }) => actor.drbd.minor),
    [0, 1],
    'the numbers of both devices stay in use',
  );
});

async function replicasOfWriter(t: Test): Promise<Replicas> {
  const volume = newVolume('volume', {}, sampleRecord({ writer: 'a' }));
  const volumes = { listen: () => {}, hasSynced: () => true, lister: { all: () => [volume] } };
  const replicas = new Replicas(nodeWith(t.testdir(), () => volume) as never, volumes as never, {} as never);
  await replicas.tidy();
  return replicas;
}

t.test('a shutdown does not take a writer down before it has written its cache', async (t) => {
  const replicas = await replicasOfWriter(t);
  const { actor } = replicas.all()[0]!;
  const device = { isPrimary: true };
  let takeDowns = 0;
  Object.assign(actor.drbd, { state: () => device });
  Object.assign(actor, {
    demote: () => Promise.reject(new Error('Device is held open by someone')),
    takeDown: async () => (takeDowns += 1),
  });
  await replicas.shutDown();
  t.equal(takeDowns, 0);

  Object.assign(actor, { demote: async () => Object.assign(device, { isPrimary: false }) });
  await replicas.shutDown();
  t.equal(takeDowns, 1);
});

t.test('a disk that fails while the pods end at a shutdown counts as failed', async (t) => {
  const replicas = await replicasOfWriter(t);
  const { actor } = replicas.all()[0]!;
  const device = { isPrimary: true, connection: 'Connected', disk: 'UpToDate' };
  Object.assign(actor.drbd, { state: () => device });
  Object.assign(actor, {
    demote: async () => Object.assign(device, { isPrimary: false, disk: 'Diskless' }),
    takeDown: async () => {},
  });
  await replicas.shutDown();
  t.equal(actor.history.facts().hasFailed, true);
});

t.test('a holder learns that its volume was aborted, even after it has returned', async (t) => {
  const replicas = await replicasOfWriter(t);
  const { actor } = replicas.all()[0]!;
  const hasStayedOpen = () => replicas.hasStayedOpen('volume', 'backup');
  Object.assign(actor.mount, {
    isMounted: () => true,
    dataDirectory: () => '',
    killPods: async () => {},
  });
  Object.assign(actor.drbd, {
    state: () => ({ isPrimary: true, connection: 'Connected', disk: 'UpToDate' }),
    abort: async () => t.notOk(hasStayedOpen(), 'before the waiting writes end'),
  });
  await replicas.open('volume', 'backup');
  t.ok(hasStayedOpen());

  await actor.abort();
  await replicas.open('volume', 'backup');
  t.notOk(hasStayedOpen());

  replicas.close('volume', 'backup');
  await replicas.open('volume', 'backup');
  t.ok(hasStayedOpen(), 'the next job is not affected');
  t.notOk(replicas.hasStayedOpen('removed', 'backup'));
});

t.test('a shutdown leaves a copy connected while its peer writes', async (t) => {
  const replicas = await replicasOfWriter(t);
  const { actor } = replicas.all()[0]!;
  Object.assign(actor.drbd, { state: () => ({ isPrimary: false, isPeerPrimary: true }) });
  let takeDowns = 0;
  Object.assign(actor, { takeDown: async () => (takeDowns += 1) });
  await replicas.shutDown();
  t.equal(takeDowns, 0);
});
