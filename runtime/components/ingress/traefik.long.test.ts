/** Gives real Traefik the objects of the request table through a real API, and compares the answers. */
import { spawn, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { until } from '../../testing/until.ts';
import { className } from '../ingress-api/classes.ts';
import { standardPorts } from './declaration.ts';
import { openApplication, visit } from './testing/http.ts';
import { gatewayClass, objectOf, serviceOf, withMetadata } from './testing/objects.ts';
import { openApi } from './testing/open-api.ts';
import { openProxy } from './testing/open-proxy.ts';
import { requestTable, tableObjects } from './testing/request-table.ts';

/** Endpoints may not be on loopback, and Traefik needs port 80. So the test has its own network. */
const podAddress = '192.0.2.1';
const unshare = ['--net', ...(process.getuid?.() === 0 ? [] : ['--map-current-user', '--keep-caps'])];

if (process.argv.includes('inside')) t.test('both answer the table of requests', compare);
else {
  const skip =
    (spawnSync('traefik', ['version']).status !== 0 && 'traefik is not on the PATH') ||
    (spawnSync('unshare', [...unshare, 'true']).status !== 0 && 'it needs the right to create namespaces');
  const script = `ip link set lo up && ip address add ${podAddress} dev lo && exec "$@"`;
  t.spawn(
    'unshare',
    [...unshare, 'sh', '-c', script, 'sh', process.execPath, import.meta.filename, 'inside'],
    { skip },
    'the ingress beside Traefik',
  );
}

async function compare(t: Test): Promise<void> {
  const { serve, get, host } = await openProxy(t);
  await serve(tableObjects);
  await startTraefik(t, `${host.directory}/kubeconfig`);
  for (const row of requestTable) {
    t.has(await get(row.url, row), row.answer, `Trivet: ${row.url}`);
    t.has(await visit(standardPorts, row.url, row), row.ofTraefik ?? row.answer, `Traefik: ${row.url}`);
  }
}

async function startTraefik(t: Test, kubeconfig: string): Promise<void> {
  const { create, defineGatewayApi, listener } = await openApi(t);
  await defineGatewayApi();
  for (const name of ['a', 'b']) {
    const { port } = await openApplication(t, name, podAddress);
    const endpoints = [{ addresses: [podAddress], conditions: { ready: true, serving: true } }];
    const slice = objectOf('discovery.k8s.io/v1', 'EndpointSlice', name, {
      addressType: 'IPv4',
      ports: [{ name: 'web', port }],
      endpoints,
    });
    await create(serviceOf(name), withMetadata(slice, { labels: { 'kubernetes.io/service-name': name } }));
  }
  await create(
    { ...gatewayClass, spec: { controllerName: 'traefik.io/gateway-controller' } },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'IngressClass',
      metadata: { name: className },
      spec: { controller: 'traefik.io/ingress-controller' },
    },
    ...tableObjects,
  );
  const cluster = { server: `https://127.0.0.1:${listener.port}`, 'insecure-skip-tls-verify': true };
  writeFileSync(
    kubeconfig,
    JSON.stringify({
      clusters: [{ name: 'test', cluster }],
      contexts: [{ name: 'test', context: { cluster: 'test' } }],
      'current-context': 'test',
    }),
  );
  const options = [
    '--global.checkNewVersion=false',
    '--entryPoints.web.address=:80',
    '--entryPoints.websecure.address=:443',
    '--entryPoints.websecure.http.tls=true',
    '--providers.kubernetesGateway=true',
    '--providers.kubernetesIngress.allowEmptyServices=true',
    '--providers.kubernetesIngress.strictPrefixMatching=true',
  ];
  const traefik = spawn('traefik', options, {
    env: { PATH: process.env.PATH, KUBECONFIG: kubeconfig },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  t.teardown(() => traefik.kill('SIGKILL'));
  for (const url of ['paths.test/foo', 'match.test/'])
    await until(`Traefik serves ${url}`, async () => (await visit(standardPorts, url)).name);
}
