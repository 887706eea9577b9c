import t from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { bareClass } from '../../components/ingress/testing/objects.ts';
import { ingressResources } from '../../components/ingress-api/classes.ts';
import { openCluster } from '../../kubernetes/controllers/testing/open-cluster.ts';
import { closeRoutes } from './close-routes.ts';

t.test('closeRoutes gives the class an empty list, and says so once', async (t) => {
  const { client } = await openCluster(t);
  const lines: string[] = [];
  const run = () => closeRoutes.run({ client, log: createLog((line) => void lines.push(line)) });
  await run();
  await client.create(ingressResources.ingressClasses, bareClass as never);
  await run();
  await run();
  const { metadata } = await client.get({
    ...ingressResources.ingressClasses,
    namespace: '',
    name: 'trivet',
  });
  t.strictSame(metadata.annotations, { 'trivet/served-before': '' });
  t.equal(lines.length, 1);
});
