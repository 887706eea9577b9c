import t from 'tap';
import { Trigger } from '../base/repeat.ts';
import type { LogIndex, NodeId, Term } from '../raft/types.ts';
import { realDependencies } from './clock.ts';
import { Leases } from './leases.ts';
import type { Replica } from './replica.ts';
import { ReplicatedCore } from './replicated-core.ts';
import { encodeCommand } from './state-machine/command-codec.ts';
import { openStateMachine } from './state-machine/state-machine.ts';

const id = '00000000000000aa' as NodeId;

/**
 * A core whose replica claims to be the leader. `confirms` returns whether a majority confirms this claim.
 */
function coreThatLeads(confirms: () => Promise<boolean>): ReplicatedCore {
  const machine = openStateMachine(':memory:');
  const body = { kind: 'grantLease', lease: 5, seconds: 60 } as const;
  const data = encodeCommand({ session: 1, sequence: 1, acknowledged: 1, body });
  machine.apply([{ index: 1 as LogIndex, term: 1 as Term, kind: 'command', data }], () => null);
  const configuration = { voters: [id], outgoing: [], learners: [] };
  const replica = {
    electionMilliseconds: 500,
    status: () => ({ id, role: 'leader', term: 1, leader: id, configuration }),
    machine,
    changes: new Trigger(),
    linearize: confirms,
    obstacle: null,
  } as unknown as Replica;
  const network = {
    leader: () => id,
    request: async () => Promise.reject(new Error('nobody else')),
    explainUnavailable: () => 'no quorum',
    clusterId: () => '00000000000000cc',
    members: () => [],
  };
  const options = {
    version: '0',
    spaceLimitBytes: 2 ** 31,
    keepRevisions: 1e6,
    historySeconds: 300,
    log: () => {},
  };
  const core = new ReplicatedCore(replica, network, { ...realDependencies, ...options });
  t.teardown(() => core.close());
  return core;
}

const follower = '00000000000000bb' as NodeId;

t.test('a leader renews a lease only after a quorum has confirmed its leadership', async (t) => {
  const sure = coreThatLeads(async () => true);
  t.equal(await sure.serve('store.keepLeaseAlive', { id: 5 }, follower), 60);
  // Another node may already be the leader and measure the lease's time with its own clock.
  const unsure = coreThatLeads(async () => false);
  await t.rejects(unsure.serve('store.keepLeaseAlive', { id: 5 }, follower)!, { code: 'notLeader' });
});

t.test('a renewed lease expires one full TTL after the time passed to `renew`', async (t) => {
  let now = 0;
  let term: number | null = 1;
  const ended: number[] = [];
  const leases = new Leases({
    clock: { ...realDependencies.clock, now: () => now },
    leadingTerm: () => term,
    changes: () => 1,
    stored: () => [{ id: 5, seconds: 10, granted: 1 }],
    revoke: async (lease) => ended.push(lease.id),
  });
  leases.check();
  now = 9_000;
  t.equal(leases.renew(5, 8_000), 10);
  now = 17_900;
  leases.check();
  t.same(ended, []);
  now = 18_000;
  leases.check();
  t.same(ended, [5]);
  t.equal(leases.renew(5, now), null, 'a lease that is ending is not renewed');
  term = null;
  t.equal(leases.renew(5, now), null, 'a node that does not lead renews no lease');
  term = 2;
  t.equal(leases.remaining(5), 10, 'the lease has its full TTL again in a new term');
});
