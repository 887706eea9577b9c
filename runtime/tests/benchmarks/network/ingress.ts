/** Compares the ingress with HAProxy and nginx in minimal configurations. Each has one thread. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ProxyFiles } from '../../../components/ingress/haproxy/files.ts';
import { bufferLines } from '../../../components/ingress/haproxy/limits.ts';
import { planConfig } from '../../../components/ingress/haproxy/plan-config.ts';
import { configText } from '../../../components/ingress/haproxy/servers.ts';
import { planRoutes } from '../../../components/ingress/routes/plan-routes.ts';
import { ingressOf, objectsOf, pemFor } from '../../../components/ingress/testing/objects.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { referenceProgram } from '../../../testing/reference-program.ts';
import { until } from '../../../testing/until.ts';
import { type Bench, nginxConfiguration, page, type Row, ratioRow } from './bench.ts';

const ports = { minimal: 8002, ingress: 8001, comparable: 8004, nginx: 8003 };
const titles = [
  'minimal HAProxy',
  'the ingress with 100 hosts',
  'HAProxy with its headers, retries and buffers',
  'minimal nginx',
];
/** Each proxy serves HTTPS this far above its port. */
const tlsOffset = 400;
/** The first load is like that of a site. The second shows the cost of each request most clearly. */
const loads = {
  'HTTPS, 30 kB': (port: number) => `https://127.0.0.1:${port + tlsOffset}/${page.name}`,
  'HTTP, 2 bytes': (port: number) => `http://127.0.0.1:${port}/`,
};
const hosts = 100;
const minShare = 0.9;
const settings = addonSettings({ addons: {} }, 'ingress');
/** Shows how much of the difference is caused by these duties, and how much by routing. */
const sameDuties = `retry-on conn-failure empty-response
  http-request set-header x-real-ip %[src]
  http-request set-header x-forwarded-for %[src]
  http-request set-header x-forwarded-host %[req.fhdr(host)]
  http-request set-header x-forwarded-proto http
  http-request set-header x-forwarded-port 80
global
  ${bufferLines([], settings.maxHeaderKilobytes).join('\n  ')}\n`;

export async function measureIngress({
  node,
  backend,
  program,
  compare,
  teardown,
}: Bench): Promise<readonly Row[]> {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-ingress-'));
  teardown(() => rmSync(directory, { recursive: true, force: true }));
  const write = (name: string, text: string): string => {
    writeFileSync(path.join(directory, name), text);
    return path.join(directory, name);
  };
  const pem = write('site.pem', pemFor('shop-50.test'));
  const haproxy = [referenceProgram('haproxy'), '-db', '-f'];
  for (const [command = '', ...words] of [
    [...haproxy, await writeIngress(directory, backend)],
    [...haproxy, write('minimal.cfg', minimalConfiguration(backend, ports.minimal, pem))],
    [...haproxy, write('comparable.cfg', minimalConfiguration(backend, ports.comparable, pem) + sameDuties)],
    [
      ...program('nginx'),
      '-e',
      'stderr',
      '-c',
      write('nginx.conf', nginxConfiguration(directory, nginxProxy(backend, pem))),
    ],
  ]) {
    const child = node.spawnInNetwork(command, words);
    teardown(() => child.kill());
  }
  const addresses = Object.values(ports).map((port) => `127.0.0.1:${port}`);
  for (const address of addresses)
    await until(`${address} answers`, async () => (await node.get(address)) === '80');
  const rows: Row[] = [];
  for (const [load, urlOf] of Object.entries(loads)) {
    const results = await compare(
      Object.values(ports).map((port) => ({ url: urlOf(port), host: 'shop-50.test' })),
    );
    rows.push(
      ...results.map((result, index) =>
        ratioRow(`${load}: ${titles[index]}`, result, index === 1 ? minShare : undefined),
      ),
    );
  }
  return rows;
}

async function writeIngress(directory: string, backend: string): Promise<string> {
  const files = new ProxyFiles(directory);
  // The first host is for the check that the proxy has started.
  const ingresses = Array.from({ length: hosts }, (_, index) =>
    ingressOf(`shop-${index}`, index === 0 ? { host: '127.0.0.1' } : {}),
  );
  const config = planConfig(planRoutes(objectsOf(ingresses)), {
    ...settings,
    directory,
    addresses: ['127.0.0.1'],
    ports: { http: ports.ingress, https: ports.ingress + tlsOffset },
    schemes: ['http', 'https'],
    threads: 1,
    isRoot: true,
    fallbackPem: await files.prepare(async () => pemFor('shop-50.test')),
  });
  const [address = '', port] = backend.split(':');
  return files.write(
    'haproxy.cfg',
    config,
    configText(config, () => ({ serving: [{ address, port: Number(port) }], lost: [] })),
  );
}

function minimalConfiguration(backend: string, port: number, pem: string): string {
  return `global
    nbthread 1
    maxconn 1000
  listen minimal
    mode http
    timeout connect 2s
    timeout client 60s
    timeout server 60s
    bind 127.0.0.1:${port}
    bind 127.0.0.1:${port + tlsOffset} ssl crt ${pem}
    server pod ${backend}\n`;
}

function nginxProxy(backend: string, pem: string): string {
  return `upstream pod { server ${backend}; keepalive 64; keepalive_requests 1000000; }
    server { listen 127.0.0.1:${ports.nginx}; listen 127.0.0.1:${ports.nginx + tlsOffset} ssl;
      ssl_certificate ${pem}; ssl_certificate_key ${pem};
      location / { proxy_pass http://pod; proxy_http_version 1.1; proxy_set_header Connection ""; } }`;
}
