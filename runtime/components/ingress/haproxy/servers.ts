/** Puts endpoints into a configuration, or into a running HAProxy. Pure. */
import type { Target, Upstream } from '../routes/route.ts';
import { connectSeconds, type ProxyConfig } from './plan-config.ts';
import { digestOf, hostSample, section } from './words.ts';

export interface Endpoint {
  readonly address: string;
  readonly port: number;
  /** The address to connect from. Default: the kernel chooses. */
  readonly source?: string | undefined;
}

export interface Endpoints {
  readonly serving: readonly Endpoint[];
  /** Endpoints on lost machines. Their connections would hang until a timeout. */
  readonly lost: readonly Endpoint[];
}

export type EndpointsOf = (upstream: Upstream) => Endpoints;

export interface ServerState {
  readonly isEnabled: boolean;
  readonly secondsSinceChange: number;
}

/** By the names of the backend and the server. */
export type RunningServers = ReadonlyMap<string, ReadonlyMap<string, ServerState>>;

/** As in ingress-nginx, the certificates of pods are not verified. */
const protocolOptions: Readonly<Record<Upstream['protocol'], string>> = {
  http: '',
  h2c: 'proto h2',
  https: `ssl verify none sni ${hostSample}`,
  h2: `ssl verify none alpn h2 sni ${hostSample}`,
};

/** A pod that stops may close a connection just when a request arrives. Only reads are safe to repeat. */
const retryLines = ['retry-on conn-failure empty-response', 'http-request disable-l7-retry unless METH_GET'];

export function configText({ head, backends }: ProxyConfig, endpointsOf: EndpointsOf): string {
  const sections = [...backends].map(([name, target]) => {
    const endpoints = target.upstream ? endpointsOf(target.upstream).serving : [];
    return section(`backend ${name}`, [
      ...retryLines,
      ...target.lines,
      ...endpoints.map((endpoint) => `server ${serverLine(endpoint, target)}`),
    ]);
  });
  return head + sections.join('');
}

/**
 * Returns the commands that give a running HAProxy these endpoints. New servers come first, so that a backend
 * is never empty in between. HAProxy refuses to delete a server that still has requests; a later call repeats
 * the deletion.
 */
export function serverCommands(
  backends: ProxyConfig['backends'],
  running: RunningServers,
  endpointsOf: EndpointsOf,
): readonly string[] {
  return [...backends].flatMap(([backend, target]) => {
    const present = running.get(backend);
    if (target.upstream === undefined || present === undefined) return [];
    const { serving, lost } = endpointsOf(target.upstream);
    const wanted = new Set(serving.map(nameOf));
    const commands: string[] = [];
    for (const endpoint of serving) {
      const isEnabled = present.get(nameOf(endpoint))?.isEnabled;
      if (isEnabled === undefined) commands.push(`add server ${backend}/${serverLine(endpoint, target)}`);
      if (!isEnabled) commands.push(`enable server ${backend}/${nameOf(endpoint)}`);
    }
    for (const [name, { isEnabled, secondsSinceChange }] of present) {
      if (wanted.has(name)) continue;
      if (isEnabled) commands.push(`disable server ${backend}/${name}`);
      // Requests that are still connecting must not be cut, because they will try another server.
      else if (secondsSinceChange > connectSeconds && lost.some((endpoint) => nameOf(endpoint) === name))
        commands.push(`shutdown sessions server ${backend}/${name}`);
      if (!isEnabled) commands.push(`del server ${backend}/${name}`);
    }
    return commands;
  });
}

function nameOf({ address, port }: Endpoint): string {
  return `${address}:${port}`;
}

function serverLine(endpoint: Endpoint, { upstream, filters }: Target): string {
  const name = nameOf(endpoint);
  const options = [
    // Some versions keep no idle connections to servers that are added later, unless they are told to.
    'pool-max-conn 100 pool-purge-delay 5s',
    protocolOptions[upstream?.protocol ?? 'http'],
    endpoint.source && `source ${endpoint.source.includes(':') ? `[${endpoint.source}]` : endpoint.source}`,
    filters.some(({ kind }) => kind === 'affinity') && `cookie ${digestOf(name)}`,
  ];
  return [name, name, ...options].filter(Boolean).join(' ');
}
