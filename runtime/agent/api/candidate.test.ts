import t from 'tap';
import type { NodeServices } from '../../components/component.ts';
import { openSoloStore } from '../../datastore/testing/solo-store.ts';
import { openCandidate } from './candidate.ts';

t.test('a node is no candidate while another member could be elected by a Lease object alone', async (t) => {
  const { store } = await openSoloStore(t, t.testdir());
  const features: string[] = [];
  const claim = openCandidate({
    store,
    members: { hasFeature: (name: string) => features.includes(name), known: () => null },
    credentials: () => ({ nodeId: 'a' }),
    config: () => ({ datastore: { electionMilliseconds: 1_000 } }),
  } as unknown as NodeServices).claimOf('workloads');
  t.same([await claim.hold(), await claim.isHeld()], ['taken', false]);
  features.push('leader-leases');
  t.equal(await claim.hold(), 'held');
  await claim.release();
});
