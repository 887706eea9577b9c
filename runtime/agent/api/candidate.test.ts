import t from 'tap';
import type { NodeServices } from '../../components/component.ts';
import { openSoloStore } from '../../datastore/testing/solo-store.ts';
import { openCandidate } from './candidate.ts';

t.test('a node is no candidate while another member could be elected by a Lease object alone', async (t) => {
  const { store } = await openSoloStore(t, t.testdir());
  const features: string[] = [];
  const lock = openCandidate({
    store,
    members: { hasFeature: (name: string) => features.includes(name), known: () => null },
    credentials: () => ({ nodeId: 'a' }),
    config: () => ({ datastore: { electionMilliseconds: 1_000 } }),
  } as unknown as NodeServices).lockOf('workloads');
  t.same([await lock.hold(), await lock.isHeld()], ['taken', false]);
  features.push('leader-leases');
  t.equal(await lock.hold(), 'held');
  await lock.release();
});
