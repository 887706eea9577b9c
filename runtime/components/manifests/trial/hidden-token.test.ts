import t from 'tap';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { workloadOf } from '../testing/releases.ts';
import { simulateSite } from '../testing/simulated-site.ts';

t.setTimeout(120_000);

t.test('no ConfigMap and no event has the token of a release’s check', async (t) => {
  const site = await simulateSite(t, [workloadOf('Deployment', 'web', 'web:1')]);
  const checks = [{ url: 'http://web.default.svc:80/health?token=sesame' }];
  site.offer(2, [workloadOf('Deployment', 'web', 'web:2')], { checks, undo: 'never' });
  await site.wait(100);
  const lists = ['default', 'kube-system'].flatMap((namespace) => [
    site.client.list({ ...resources.configMaps, namespace }),
    site.client.list({ ...resources.events, namespace }),
  ]);
  const readable = JSON.stringify(await Promise.all(lists));
  t.match(readable, 'http://web.default.svc:80/health?');
  t.notMatch(readable, 'sesame');
  const writes = site.writes;
  await site.wait(130);
  t.ok(site.writes - writes < 4, 'the ConfigMap is not applied again and again');
});
