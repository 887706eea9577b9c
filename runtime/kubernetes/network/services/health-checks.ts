/**
 * Answers at the `healthCheckNodePort` of each Service. A load balancer asks there whether this node has
 * ready endpoints. Also serves kube-proxy's own pages. (pkg/proxy/healthcheck)
 */
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import { timeOf } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { repeat } from '../../../base/repeat.ts';
import type { NetworkContext } from '../context.ts';
import type { ServiceIndex } from '../service-index.ts';
import { isForwarded } from './service-elements.ts';

export interface HealthCheckOptions extends Pick<NetworkContext, 'nodeName' | 'clock' | 'log' | 'signal'> {
  readonly services: Pick<ServiceIndex, 'service' | 'slices' | 'listen'>;
  /** Whether the kernel has the current rules for Services. */
  readonly hasRules: () => boolean;
  /** Default: all addresses of the machine. */
  readonly host?: string;
}

const retryMilliseconds = 5_000;
/** Anybody can connect, so idle connections end soon, and connections above the limit are closed. */
const [idleMilliseconds, maxConnections] = [5_000, 200];

export function serveHealthChecks(options: HealthCheckOptions): void {
  const { services, signal } = options;
  const open = new Map<string, { readonly port: number; readonly ending: AbortController }>();
  services.listen((key) => {
    const service = services.service(key);
    const port = service !== null && isForwarded(service) ? (service.spec?.healthCheckNodePort ?? 0) : 0;
    if (port === open.get(key)?.port) return;
    open.get(key)?.ending.abort();
    open.delete(key);
    if (port === 0) return;
    const ending = new AbortController();
    open.set(key, { port, ending });
    const handler: RequestListener = (_, response) => answer(key, response, options);
    void serve(key, port, handler, { ...options, signal: AbortSignal.any([signal, ending.signal]) });
  });
}

/** The ports of kube-proxy. */
const proxyPorts = { health: 10_256, status: 10_249 };

interface ProxyPagesOptions extends Omit<HealthCheckOptions, 'services' | 'nodeName'> {
  /** When the rules were last up to date, in milliseconds since 1970. */
  readonly updatedAt: () => number;
  /** False while the Node is being deleted, so that load balancers drain it. */
  readonly isEligible: () => boolean;
}

/** `host` applies only to the port for health. */
export function serveProxyPages(options: ProxyPagesOptions, ports = proxyPorts): void {
  const handler: RequestListener = ({ url = '' }, response) => {
    const [page] = url.split('?');
    response.setHeader('Connection', 'close');
    if (page === '/proxyMode') return void response.end('nftables');
    if (page !== '/healthz' && page !== '/livez')
      return void response
        .writeHead(404)
        .end('This port has /healthz, /livez and /proxyMode. Metrics are at port 10250.\n');
    const [healthy, nodeEligible] = [options.hasRules(), options.isEligible()];
    const times = { lastUpdated: timeOf(options.updatedAt()), currentTime: timeOf(options.clock.wallNow()) };
    response
      .writeHead(healthy && (nodeEligible || page === '/livez') ? 200 : 503, {
        'Content-Type': 'application/json',
      })
      .end(JSON.stringify({ ...times, healthy, nodeEligible }));
  };
  void serve('(all)', ports.health, handler, options);
  void serve('(all)', ports.status, handler, { ...options, host: '127.0.0.1' });
}

/** Listens until `signal` aborts. If another program has the port, warns once and keeps trying. */
async function serve(
  key: string,
  port: number,
  handler: RequestListener,
  options: Pick<HealthCheckOptions, 'host' | 'clock' | 'log' | 'signal'>,
): Promise<void> {
  const { host, clock, log, signal } = options;
  const server = createServer(handler);
  server.maxConnections = maxConnections;
  server.setTimeout(idleMilliseconds);
  server
    .on('error', () => {})
    .once('error', (error) => {
      const fields = { service: key, port, error: messageOf(error) };
      log.warn(fields, 'the health check of a Service cannot listen; free the port on this machine');
    });
  await repeat({ clock, signal, everyMilliseconds: retryMilliseconds }, () => {
    if (!server.listening) server.listen({ port, host });
  });
  server.close();
  server.closeAllConnections();
}

function answer(key: string, response: ServerResponse, options: HealthCheckOptions): void {
  const [namespace, name] = key.split('/');
  const localEndpoints = countLocal(key, options);
  const serviceProxyHealthy = options.hasRules();
  response.writeHead(localEndpoints > 0 && serviceProxyHealthy ? 200 : 503, {
    'Content-Type': 'application/json',
    'X-Content-Type-Options': 'nosniff',
    'X-Load-Balancing-Endpoint-Weight': localEndpoints,
    Connection: 'close',
  });
  response.end(
    JSON.stringify({ service: { namespace, name }, localEndpoints, serviceProxyHealthy }, null, '\t'),
  );
}

/** Counts this node's ready endpoints. A pod that is in several slices counts once. */
function countLocal(key: string, { services, nodeName }: HealthCheckOptions): number {
  const ready = services
    .slices(key)
    .flatMap(({ endpoints }) => endpoints ?? [])
    .filter((endpoint) => endpoint.nodeName === nodeName && endpoint.conditions?.ready !== false);
  return new Set(ready.map(({ targetRef, addresses }) => targetRef?.uid ?? addresses[0])).size;
}
