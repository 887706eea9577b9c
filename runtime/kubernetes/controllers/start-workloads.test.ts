import t from 'tap';
import { resources } from '../client/object-ref.ts';
import { fakeLocks } from './testing/fake-locks.ts';
import { runControllers, runWorkloads } from './testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from './testing/virtual-time.ts';

t.test('startWorkloads runs the controllers and `runMore` on one node at a time', async (t) => {
  const cluster = await openVirtualCluster(t);
  runControllers(t, cluster, { identity: 'old' });
  const lockOf = fakeLocks(clock);
  const running = new Set<string>();
  const nodes = ['one', 'two'].map((identity) => {
    const lock = lockOf(identity);
    return runWorkloads(t, cluster, {
      identity,
      lock,
      runMore: ({ signal }) => {
        running.add(identity);
        signal.addEventListener('abort', () => running.delete(identity));
      },
    });
  });
  await until('`runMore` runs on one node', () => running.size === 1);
  const [first] = running;
  t.same(
    nodes.map(({ isLeading }) => isLeading()),
    [first === 'one', first === 'two'],
  );
  await nodes.find(({ isLeading }) => isLeading())?.stop();
  await until('`runMore` runs on the other node', () => running.size === 1 && !running.has(first as string));
  const leases = { ...resources.leases, namespace: 'kube-system' };
  const holder = { spec: { holderIdentity: first === 'one' ? 'two' : 'one' } };
  t.match(await cluster.client.get({ ...leases, name: 'trivet-workloads' }), holder);
  const other = await cluster.client.get({ ...leases, name: 'kube-controller-manager' });
  t.match(other, { spec: { holderIdentity: 'old' } }, 'the other controllers have their own lease');
});
