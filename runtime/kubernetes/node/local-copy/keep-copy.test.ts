import t, { type Test } from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import { keepCopy } from './keep-copy.ts';
import { recordOf } from './records.ts';

function open(t: Test, saved: readonly (readonly [string, unknown])[], wanted: boolean | null = true) {
  const state = { isLost: false, isFull: false, wanted, disk: new Map(saved), saves: 0 };
  const clock = fakeClock();
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const kept = keepCopy({
    files: {
      load: () => state.disk,
      erase: async () => state.disk.clear(),
      save: async (records) => {
        if (state.isFull) throw new Error('no space left');
        state.saves += 1;
        state.disk = new Map(records);
      },
    },
    isWanted: () => state.wanted,
    quorum: state,
    clock,
    log: createLog(() => {}, 'info'),
    signal: ending.signal,
  });
  return { ...kept, state, clock };
}

t.test('a node prefers the API to its copy while it has a quorum', async (t) => {
  const { copy, state, clock, warnings } = open(t, [['nodes//n1', {}]], null);
  await clock.advance(60_000);
  t.equal(copy.state, 'waiting');
  state.isLost = true;
  await clock.advance(1_000);
  t.equal(copy.state, 'inUse');
  t.match(warnings().join(), /no quorum, so it runs its pods from its local copy/);
  state.isLost = false;
  t.match(warnings().join(), /still waits for its Kubernetes API/);
});

t.test('a node that may have no copy erases it, and says why nothing starts', async (t) => {
  const { copy, state, clock, warnings } = open(t, [['nodes//n1', {}]], false);
  state.isLost = true;
  await clock.advance(20_000);
  t.strictSame([copy.state, state.disk.size], ['waiting', 0]);
  t.match(warnings().join(), /no local copy.*cluster.localCopy all/);
});

t.test('the disk has only the Secrets of current pods, also after it was full', async (t) => {
  const { copy, state, clock, warnings } = open(t, []);
  const listed = { synced: Promise.resolve(), listen: () => {}, lister: { all: () => [] } };
  copy.follow('pods', listed as unknown as Informer);
  await copy.confirmed;
  const spec = { containers: [{ envFrom: [{ secretRef: { name: 'own' } }] }] };
  copy.put('pods/d/p', { metadata: { namespace: 'd' }, spec, status: { podIP: '10.42.0.2' } });
  for (const name of ['d/own', 'd/other', 'e/own']) copy.put(`secrets/${name}`, {});
  state.isFull = true;
  await clock.advance(5_000);
  t.match(warnings().join(), /cannot write its local copy \(no space left\)/);
  state.isFull = false;
  await clock.advance(60_000);
  t.strictSame([...state.disk.keys()], ['pods/d/p', 'secrets/d/own']);
  t.equal(state.saves, 1);
  t.strictSame(warnings(), []);
  copy.put('pods/d/p', undefined);
  await clock.advance(1_000);
  t.equal(state.disk.size, 0);
});

t.test('recordOf leaves out heartbeats, and pods that have ended', async (t) => {
  const of = (resource: string, object: object) => recordOf(resource, object as ApiObject);
  const node = (at: string) =>
    of('nodes', { metadata: { resourceVersion: at }, status: { conditions: [{ lastHeartbeatTime: at }] } });
  t.strictSame(node('1'), node('2'));
  t.equal(of('pods', { metadata: { deletionTimestamp: 'now' } }), null);
  t.equal(of('pods', { metadata: {}, status: { phase: 'Succeeded' } }), null);
});

t.test('a new node does not advise a setting that is in force', async (t) => {
  const { state, clock, warnings } = open(t, []);
  state.isLost = true;
  await clock.advance(20_000);
  t.match(warnings().join(), /no local copy.*quorum\.$/);
});
