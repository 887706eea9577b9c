/**
 * Replaces the pods of a Deployment on three nodes, while visitors from outside send 20 requests a second to
 * each node. Every request uses a new connection, and has one second.
 */
import { once } from 'node:events';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import t from 'tap';
import { busyboxImage, upCluster, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import type { PageRequest } from '../../testing/page-load.ts';
import { until } from '../../testing/until.ts';

t.setTimeout(300_000);

const nodePort = 30_080;
const requestsPerSecond = 20;
const visitorsProgram = path.join(import.meta.dirname, 'testing/visitors.ts');

/** The pod has no preStop hook. On SIGTERM the shell exits at once, and the kernel kills the web server. */
const script = 'trap exit TERM; echo $VERSION >/index.html; httpd -f -p 8080 -h / & wait';
const manifest = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: page }
spec:
  replicas: 3
  selector: { matchLabels: { app: page } }
  template:
    metadata: { labels: { app: page } }
    spec:
      containers:
        - name: page
          image: ${busyboxImage}
          command: [sh, -c, '${script}']
          env: [{ name: VERSION, value: old }]
          readinessProbe: { httpGet: { path: /, port: 8080 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: page }
spec:
  type: NodePort
  selector: { app: page }
  ports: [{ port: 80, targetPort: 8080, nodePort: ${nodePort} }]
`;

t.test('a rolling update loses no request', withNodes, async (t) => {
  const { nodes, network, kubectl } = await upCluster(t, 3);
  const hosts = nodes.map(({ address }) => address);
  await kubectl(['apply', '-f', '-'], manifest);
  await kubectl(['rollout', 'status', 'deployment/page', '--timeout=80s']);
  for (const host of hosts) {
    const tenRequests = `for i in $(seq 10); do wget -q -T 1 -O - http://${host}:${nodePort}/ || exit; done`;
    await until(`${host} shows the page`, () => runScript(network.host, tenRequests));
  }

  const words = [visitorsProgram, String(requestsPerSecond), String(nodePort), ...hosts];
  const visitors = network.host.spawnInNetwork(process.execPath, words);
  t.teardown(() => visitors.kill());
  // The visitors must see the old page before the update begins.
  await once(visitors.stdout!, 'readable');
  await kubectl(['set', 'env', 'deployment/page', 'VERSION=new']);
  await kubectl(['rollout', 'status', 'deployment/page', '--timeout=80s']);
  // The rollout is complete before the last old pod has ended.
  await until(
    'three pods remain',
    async () => (await kubectl(['get', 'pods', '-o', 'name'])).split('\n').length === 3,
  );
  visitors.stdin?.end();
  const requests = (await json(visitors.stdout!)) as readonly PageRequest[];

  const slowest = Math.max(...requests.map(({ milliseconds }) => milliseconds));
  t.comment(`${requests.length} requests; the slowest took ${slowest.toFixed(0)} ms`);
  t.same(
    requests.filter(({ page }) => page === null),
    [],
    'no request has failed',
  );
  for (const host of hosts) {
    const pages = requests.filter(({ source }) => source === host).map(({ page }) => page?.trim());
    t.same([pages[0], pages.at(-1)], ['old', 'new'], `the requests to ${host} span the update`);
  }
});
