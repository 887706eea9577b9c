import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { sampleRecord } from '../testing/samples.ts';
import { newVolume } from '../volume-object.ts';
import { Replicas } from './replicas.ts';

t.test('a copy that is being released takes no step, although its volume appears', async (t) => {
  const directory = t.testdir();
  const volume = newVolume('volume', {}, sampleRecord({ writer: 'a' }));
  let known: ApiObject | null = volume;
  const node = {
    name: 'a',
    directories: { pods: directory, kubelet: directory, run: directory },
    records: { known: () => known, read: async () => known },
    links: { isReady: true },
    signal: new AbortController().signal,
    clock: { now: () => 0 },
    isOnline: () => true,
    log: { info: () => {} },
  };
  const volumes = { listen: () => {}, hasSynced: () => true, lister: { all: () => [volume] } };
  const replicas = new Replicas(node as never, volumes as never, {} as never);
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
