/** A second namespace tries to take the ports and names of the first, on three local nodes. */
import t from 'tap';
import { busyboxImage, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import { until } from '../../testing/until.ts';
import { startAvahi } from './testing/avahi.ts';
import { openFloatingSite } from './testing/floating-site.ts';

t.setTimeout(900_000);

const device = '192.168.77.1';

t.test('each port and name has one owner', withNodes, async (t) => {
  t.setTimeout(900_000);
  const { nodes, network, kubectl, trivet } = await openFloatingSite(t);
  const node = nodes[1]!;
  const create = (namespace: string, kind: string, metadata: object, spec: object) =>
    kubectl(
      ['create', '--validate=false', '-n', namespace, '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind, metadata, spec }),
    );
  const startPod = (namespace: string, name: string, ports: readonly object[], labels = {}) => {
    const script = `nslookup -type=a scales.local. >/first; echo ${namespace} >/index.html; exec httpd -f`;
    const containers = [{ name, image: busyboxImage, command: ['sh', '-c', script], ports }];
    const metadata = { name, labels: { app: name, ...labels } };
    return until(`${name} is created`, () =>
      create(namespace, 'Pod', metadata, { nodeName: node.name, containers }),
    );
  };
  const expose = (namespace: string, name: string, type: string, port: object) =>
    create(
      namespace,
      'Service',
      { name },
      { type, selector: { app: 'web' }, ports: [{ targetPort: 80, ...port }] },
    );
  const get = (port: number) =>
    until(`port ${port} answers`, () =>
      runScript(network.host, `timeout 2 wget -qO- http://${node.address}:${port}/`),
    );
  const shows = (pattern: RegExp) =>
    until(`status shows ${pattern}`, async () => pattern.test(await trivet('status').catch(String)), 120);
  const inPod = (name: string, script: string) =>
    until(`${name} runs`, () =>
      kubectl(['exec', '-n', 'plant', name, '--', 'sh', '-c', `${script}; echo end`]),
    );
  const lookUp = (host: string, pod = 'web') => inPod(pod, `nslookup -type=a ${host}.`);
  for (const name of ['load-balancer', 'ingress']) await trivet(`enable ${name}`);
  for (const name of ['plant', 'tenant']) await kubectl(['create', 'namespace', name]);
  await startAvahi(t, network.host, 'scales');
  await startPod('plant', 'web', [{ containerPort: 80, hostPort: 502 }]);
  await startPod('tenant', 'web', []);
  await expose('plant', 'web', 'NodePort', { port: 80, nodePort: 30_900 });

  await t.test('a load balancer gets no node port and no host port of another namespace', async (t) => {
    await t.rejects(
      expose('tenant', 'a', 'LoadBalancer', { port: 30_900 }),
      /belongs to the Service plant\/web/,
    );
    await t.rejects(expose('tenant', 'b', 'LoadBalancer', { port: 502 }), /belongs to the pod plant\/web/);
    await expose('tenant', 'web', 'LoadBalancer', { port: 503 });
    t.strictSame([await get(30_900), await get(502), await get(503)], ['plant', 'plant', 'tenant']);
    await startPod('plant', 'late', [{ containerPort: 80, hostPort: 503 }]);
    await shows(/belongs to the Service tenant\/web/);
    await kubectl(['delete', 'pod', '-n', 'tenant', 'web', '--now']);
    await until('the Service refuses, and leaves nothing to the host port', async () =>
      /refused/.test(
        await runScript(network.host, `timeout 2 wget -qO- http://${node.address}:503/ 2>&1 || true`),
      ),
    );
  });

  await t.test('an Ingress does not take the name of a device from the pods', async (t) => {
    await until('the pod finds the device', async () => (await lookUp('scales.local')).includes(device));
    const rules = ['scales', 'shop'].map((name) => `--rule=${name}.local/=web:503`);
    await kubectl(['create', 'ingress', '-n', 'tenant', 'web', ...rules]);
    await until('the pod finds the free name', async () => /Name:\s+shop/.test(await lookUp('shop.local')));
    t.match(await lookUp('scales.local'), `Address: ${device}\n`);
    await shows(/scales\.local belongs to the device/);
  });

  await t.test('an internal pod resolves only the cluster’s names, from its first question on', async (t) => {
    await startPod('plant', 'inner', [], { 'trivet/internal-dns': 'true' });
    t.match(await lookUp('web.plant.svc.cluster.local', 'inner'), /Name:\s+web/);
    t.match(await inPod('inner', 'cat /first'), /NXDOMAIN/);
  });

  await t.test('an assigned host is refused in other namespaces', async (t) => {
    await kubectl(['annotate', 'namespace', 'plant', 'trivet/assigned-hosts=line.local']);
    const claim = (namespace: string) =>
      kubectl(['create', 'ingress', '-n', namespace, 'line', '--rule=line.local/=web:80']);
    await t.resolves(claim('plant'));
    await t.rejects(claim('tenant'), /assigned to the namespace plant/);
  });
});
