/** Pods and Services at the floating addresses of the ingress, on two local nodes. */
import t from 'tap';
import { trivetOn } from '../../../image/local/up/testing/local-commands.ts';
import { busyboxImage, upCluster, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import {
  gatewayOf,
  httpRouteOf,
  ingressOf,
  objectOf,
  ruleOf,
} from '../../components/ingress/testing/objects.ts';
import { definitionOf } from '../../components/ingress/testing/open-api.ts';
import { until } from '../../testing/until.ts';

t.setTimeout(900_000);

const [floating, ofGateway] = ['192.168.77.200', '192.168.77.201'];
const wget = (address: string, host: string) =>
  `timeout 10 wget -qO- --header 'Host: ${host}' http://${address}/ 2>&1 || true`;

t.test('nothing in the cluster goes around the ingress', withNodes, async (t) => {
  t.setTimeout(900_000);
  const { nodes, network, kubectl } = await upCluster(t, 2);
  const trivet = (words: string) => trivetOn(nodes[0]!, words);
  const apply = (object: object) => kubectl(['apply', '--validate=false', '-f', '-'], JSON.stringify(object));
  const shows = (pattern: RegExp, read: () => Promise<string>) =>
    until(`an answer matches ${pattern}`, async () => pattern.test(await read()));
  const ports = [80, 8443].map((port) => ({ name: `p${port}`, port }));
  const taker = (name: string) =>
    objectOf('v1', 'Service', name, { spec: { externalIPs: [floating], ports } });

  await apply(taker('earlier'));
  for (const kind of ['GatewayClass', 'Gateway', 'HTTPRoute', 'ReferenceGrant'])
    await apply(definitionOf(kind));
  await trivet(`enable load-balancer --set addresses=${floating}-${ofGateway}`);
  await trivet('enable ingress');
  await trivet('enable dashboard');
  const command = ['sh', '-c', 'mkdir /www; echo page >/www/index.html; exec httpd -f -h /www'];
  for (const { name } of nodes) {
    const spec = { nodeName: name, containers: [{ name: 'web', image: busyboxImage, command }] };
    await apply(objectOf('v1', 'Pod', name, { metadata: { name, labels: { app: 'a' } }, spec }));
  }
  await kubectl(['create', 'service', 'clusterip', 'a', '--tcp=80']);
  await apply(ingressOf('office', { nginx: { 'allowlist-source-range': '192.168.77.0/24' } }));
  await apply({
    ...gatewayOf(),
    spec: { ...(gatewayOf().spec as object), addresses: [{ value: ofGateway }] },
  });
  await apply(httpRouteOf('inner', [ruleOf('a', '/')]));

  const shared = [floating, ...nodes.map(({ address }) => address)];
  for (const address of shared)
    await shows(/^page/, () => runScript(network.host, wget(address, 'office.test')));
  await shows(/^page/, () => runScript(network.host, wget(ofGateway, 'inner.test')));
  await shows(/80\/TCP of 192\.168\.77\.200 belongs to the Service kube-system/, () => trivet('status'));
  await shows(/Port 8443 leads to the Service default\/earlier/, () => trivet('addons'));
  t.comment(await trivet('status'));
  await t.rejects(apply(taker('later')), /belongs to the addon load-balancer/);

  await kubectl(['wait', '--for=condition=Ready', 'pods', '--all']);
  for (const { name, host } of nodes) {
    const inPod = (script: string) => kubectl(['exec', name, '--', 'sh', '-c', script]);
    for (const address of shared)
      t.match(await inPod(wget(address, 'office.test')), /403/, `${name} to ${address}`);
    t.match(await inPod(wget(ofGateway, 'inner.test')), /^page/, 'a Gateway is still known by its address');
    t.match(await inPod(wget(ofGateway, 'office.test')), /404/);
    t.equal(
      await runScript(host, 'cat /proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait'),
      '3600',
      'a half-closed connection may wait for an hour, as on an image',
    );
  }
});
