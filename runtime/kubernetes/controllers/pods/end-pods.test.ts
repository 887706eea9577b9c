import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import { until } from '../../../testing/until.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, openCluster, runControllers } from '../testing/open-cluster.ts';

t.test('startControllers deletes the pods of a node that has been missing for 40 s', async (t) => {
  const cluster = await openCluster(t);
  const { client } = cluster;
  const clock = fakeClock();
  const { warnings, stop } = runControllers(t, cluster, { clock });
  /** Advances the clock until `check` succeeds. */
  const later = <T>(what: string, check: () => Promise<T | null | false>) =>
    until(what, async () => {
      await clock.advance(1000);
      return await check();
    });
  const namespace = { ...resources.namespaces, namespace: '', name: 'kube-system' };
  await later('the namespace kube-system exists', () => client.find(namespace));
  await client.create(resources.namespaces, namespaceOf('d'));
  const nodeRef = { ...resources.nodes, namespace: '', name: 'gone' };
  for (const name of ['gone', 'stays']) {
    await client.create(resources.nodes, { kind: 'Node', apiVersion: 'v1', metadata: { name } });
    await client.create(resources.pods, {
      kind: 'Pod',
      apiVersion: 'v1',
      metadata: { name: `on-${name}`, namespace: 'd' },
      spec: { nodeName: name, containers: [{ name: 'c', image: 'i' }] },
    });
  }
  await client.remove(nodeRef);
  const removedAtMilliseconds = clock.now();
  const pod = { ...resources.pods, namespace: 'd', name: 'on-gone' };
  await later('the pod is deleted', async () => (await client.find(pod)) === null);
  t.ok(clock.now() - removedAtMilliseconds >= 40_000);
  t.ok(await client.find({ ...pod, name: 'on-stays' }));
  await stop();
  t.same(warnings, []);
});
