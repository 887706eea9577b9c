/** Objects that take the machines' own ports and names, on three local nodes with the addons enabled. */

import t from 'tap';
import { busyboxImage, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import { until } from '../../testing/until.ts';
import { openFloatingSite } from './testing/floating-site.ts';

t.setTimeout(900_000);

const floating = '192.168.77.200';

t.test('the machines keep their ports and names', withNodes, async (t) => {
  t.setTimeout(900_000);
  const { nodes, network, kubectl, trivet, holderOf } = await openFloatingSite(t);
  const [first, second] = [nodes[0]!, nodes[1]!];
  const create = (kind: string, name: string, spec: object) =>
    kubectl(
      ['create', '--validate=false', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind, metadata: { name, labels: { app: name } }, spec }),
    );
  const shows = (pattern: RegExp) =>
    until(`addons shows ${pattern}`, async () => pattern.test(await trivet('addons')));
  const isOpen = (host: string, port: number) =>
    runScript(network.host, `nc -w 1 ${host} ${port} </dev/null`).then(
      () => true,
      () => false,
    );
  const addons = ['load-balancer', 'dashboard', 'registry', 'alerts', 'ingress', 'certificates'];
  for (const name of addons) await trivet(`enable ${name}`);

  const ports = [{ containerPort: 80, hostPort: 5000 }];
  const containers = [{ name: 'web', image: busyboxImage, command: ['sh', '-c', 'exec httpd -f'], ports }];
  await create('Pod', 'web', { nodeName: second.name, containers });
  await create('Service', 'greedy', {
    externalIPs: [first.address],
    ports: [8443, 80].map((port) => ({ name: `p${port}`, port })),
  });
  await create('Service', 'web', {
    type: 'LoadBalancer',
    selector: { app: 'web' },
    ports: [{ port: 8443, targetPort: 80 }],
  });
  await kubectl(['create', 'ingress', 'poser', `--rule=${first.name}.local/=web:8443,tls=poser`]);
  await shows(/Port 5000 leads to the pod default\/web, and not to the registry/);
  await shows(/Port 8443 leads to the Service default\/greedy, and not to the dashboard/);
  await shows(/Port 80 leads to the Service default\/greedy, and not to the ingress/);
  await shows(/8443\/TCP belongs to the addon dashboard/);
  await shows(/gets no certificate for node-1\.local/);
  await t.rejects(kubectl(['get', 'secret', 'poser']), /not found/);
  await kubectl(['delete', 'service', 'greedy', 'web']);

  await trivet(`enable load-balancer --set addresses=${floating}-192.168.77.201`);
  await holderOf(floating);
  await until('the ingress answers at the visitors’ address', () => isOpen(floating, 443));
  for (const port of [6443, 7443, 8443, 10_250]) {
    t.notOk(await isOpen(floating, port), `${port} is closed for visitors`);
    t.ok(await isOpen(first.address, port), `${port} is open at the node`);
  }
  await create('Service', 'web', {
    type: 'LoadBalancer',
    selector: { app: 'web' },
    ports: [{ port: 8443, targetPort: 80 }],
  });
  await until('a Service can use a closed port', () => isOpen('192.168.77.201', 8443));
  await trivet('enable load-balancer --set managementPorts=open');
  await until('the API answers at the visitors’ address', () => isOpen(floating, 6443));
  for (const name of addons.toReversed()) await trivet(`disable ${name}`);
});
