/**
 * Runs a server with the part of the Kubernetes API that `kubectl exec`, `attach` and `port-forward` need. It
 * has one pod, named `pod`. Like the API server, it connects kubectl with containerd.
 */
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { openStream } from '../streams.ts';
import type { Engine, StartedPod } from './engine.ts';

const pod = {
  kind: 'Pod',
  apiVersion: 'v1',
  metadata: { name: 'pod', namespace: 'default' },
  spec: { containers: [{ name: 'main', image: 'busybox', stdin: true }] },
  status: { phase: 'Running' },
};
const podResource = { name: 'pods', singularName: 'pod', namespaced: true, kind: 'Pod', verbs: ['get'] };
const documents: Readonly<Record<string, object>> = {
  '/api': { kind: 'APIVersions', versions: ['v1'] },
  '/apis': { kind: 'APIGroupList', apiVersion: 'v1', groups: [] },
  '/api/v1': { kind: 'APIResourceList', groupVersion: 'v1', resources: [podResource] },
  '/api/v1/namespaces/default/pods/pod': pod,
};

export interface PodServer {
  readonly address: string;
  /** The upgrades so far, as `SUBRESOURCE PROTOCOL`. */
  readonly upgrades: readonly string[];
  readonly close: () => void;
}

export async function servePod(engine: Engine, started: StartedPod): Promise<PodServer> {
  const upgrades: string[] = [];
  const server = http.createServer((request, response) => {
    const document = documents[new URL(request.url!, 'http://x').pathname];
    response.writeHead(document ? 200 : 404, { 'content-type': 'application/json' });
    response.end(JSON.stringify(document ?? { kind: 'Status', status: 'Failure', code: 404 }));
  });
  server.on('upgrade', (request, client: Duplex, first) => {
    if (first.length > 0) client.unshift(first);
    const { pathname, searchParams } = new URL(request.url!, 'http://x');
    const subresource = pathname.split('/').at(-1)!;
    upgrades.push(`${subresource} ${request.headers.upgrade}`);
    connectClient(engine, started, { request, subresource, searchParams }, client).catch(() =>
      client.destroy(),
    );
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    upgrades,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

interface Upgrade {
  readonly request: http.IncomingMessage;
  readonly subresource: string;
  readonly searchParams: URLSearchParams;
}

async function connectClient(
  { client: cri, containerd }: Engine,
  { container, sandbox }: StartedPod,
  { request, subresource, searchParams }: Upgrade,
  client: Duplex,
): Promise<void> {
  const has = (name: string): boolean => searchParams.get(name) === 'true';
  const streams = { stdin: has('stdin'), stdout: has('stdout'), stderr: has('stderr'), tty: has('tty') };
  const ask = {
    exec: () => cri.exec({ containerId: container, cmd: searchParams.getAll('command'), ...streams }),
    attach: () => cri.attach({ containerId: container, ...streams }),
    portforward: () => cri.portForward({ podSandboxId: sandbox }),
  }[subresource]!;
  const { url } = await ask();
  const answer = await openStream({
    url,
    method: request.method!,
    headers: request.headers,
    streams,
    connect: ({ port }) => containerd.connect(port),
  });
  const lines = Object.entries(answer.headers).map(([name, value]) => `${name}: ${value}`);
  client.write([`HTTP/1.1 ${answer.code} Answer`, ...lines, '', ''].join('\r\n'));
  if (answer.takeOver) answer.takeOver(client);
  else client.end(Buffer.concat(answer.body));
}
