import t from 'tap';
import { decideLease, releasedLease } from './lease-decision.ts';

const ref = { namespace: 'kube-system', name: 'l' };
const holding = { identity: 'me', leaseSeconds: 8, now: '2026-01-01T00:00:00.000000Z' };
const lease = (holderIdentity: string, more: object = {}) => ({
  kind: 'Lease',
  apiVersion: 'coordination.k8s.io/v1',
  metadata: ref,
  spec: { holderIdentity, leaseDurationSeconds: 8, leaseTransitions: 3, acquireTime: 'then', ...more },
});

t.test('decideLease takes or renews the lease, unless another candidate holds a valid one', async (t) => {
  t.match(decideLease(ref, null, 0, holding), {
    kind: 'create',
    object: { metadata: ref, spec: { holderIdentity: 'me', leaseDurationSeconds: 8, leaseTransitions: 0 } },
  });
  for (const [name, holder, unchangedMilliseconds, expected] of [
    ['the lease is seen for the first time', 'other', 0, { kind: 'wait' }],
    ['the lease is still valid', 'other', 8000, { kind: 'wait' }],
    [
      'the lease has expired',
      'other',
      8001,
      { kind: 'update', object: { spec: { holderIdentity: 'me', leaseTransitions: 4 } } },
    ],
    [
      'the lease was released',
      '',
      0,
      { kind: 'update', object: { spec: { leaseTransitions: 4, acquireTime: holding.now } } },
    ],
    [
      'the candidate itself holds the lease',
      'me',
      0,
      { kind: 'update', object: { spec: { leaseTransitions: 3, acquireTime: 'then' } } },
    ],
  ] as const) {
    t.match(decideLease(ref, lease(holder), unchangedMilliseconds, holding), expected, name);
  }
});

t.test('decideLease judges expiry by the duration in the lease, not by its own duration', async (t) => {
  const long = lease('other', { leaseDurationSeconds: 15 });
  t.match(decideLease(ref, long, 9000, holding), { kind: 'wait' });
});

t.test('releasedLease returns a lease without a holder, which can be taken at once', async (t) => {
  const released = releasedLease(lease('me'), holding.now);
  t.match(released, { spec: { holderIdentity: '', leaseTransitions: 3 } });
  t.match(decideLease(ref, released, 0, holding), { kind: 'update' });
});

t.test('decideLease does not wait for the announcement of a previous winner', async (t) => {
  const name = { namespace: 'kube-system', name: 'l' };
  const own = { identity: 'restored', leaseSeconds: 8, now: '2026-01-01T00:00:00.000000Z' };
  const first = decideLease(name, null, 0, {
    ...own,
    identity: 'lost',
    leaseSeconds: 10_800,
  });
  const lease = first.kind === 'create' ? first.object : null;
  t.equal(decideLease(name, lease, 0, own).kind, 'update');
});
