/** Plans HAProxy's configuration for a routing table. `servers.ts` adds the endpoints. Pure. */

import { type Filter, filtersOf, type RoutingTable, type Scheme, type Target } from '../routes/route.ts';
import {
  type AddressCertificates,
  dispatchByAddress,
  planAddressCertificates,
} from './address-certificates.ts';
import { authScript } from './auth-script.ts';
import { certificateList } from './certificate-list.ts';
import { maxTimeoutMilliseconds, targetLines, tunnelMilliseconds } from './filter-lines.ts';
import { bufferLines, clientTimeoutMilliseconds, withStreamTimeout } from './limits.ts';
import { forwardingLines, pathLines } from './request-lines.ts';
import { routingLines } from './routing-lines.ts';
import { sourceLines } from './source-lines.ts';
import { answer, type Definitions, digestOf, section, word } from './words.ts';

/** The facts about a machine that its configuration depends on. */
export interface ProxyHost {
  /** Must be in memory, because it gets private keys. */
  readonly directory: string;
  /** The addresses to listen on; `::` is only for IPv6. */
  readonly addresses: readonly string[];
  readonly ports: Readonly<Record<Scheme, number>>;
  readonly threads: number;
  /** Whether HAProxy starts as root. Its workers then give up that user, and their view of the files. */
  readonly isRoot: boolean;
}

export interface ProxySettings {
  readonly maxConnections: number;
  readonly timeoutSeconds: number;
  readonly maxHeaderKilobytes: number;
  readonly trustedProxies: readonly string[];
  /** The addresses and ranges that source ranges do not restrict. Default: none. */
  readonly insiders?: readonly string[];
  /** The machine is about to restart, so no connection may outlast its request. */
  readonly isDraining?: boolean;
}

export interface ConfigOptions extends ProxyHost, ProxySettings {
  /** The schemes whose ports are free. */
  readonly schemes: readonly Scheme[];
  readonly fallbackPem: string;
}

type Backend = Target & { readonly lines: readonly string[] };

export interface ProxyConfig {
  /** The digest and the schemes. A running HAProxy reports it, and needs a reload if it differs. */
  readonly description: string;
  /** All sections but the backends of routes. */
  readonly head: string;
  /** By name. A name depends only on the backend's content, so it survives changes of other routes. */
  readonly backends: ReadonlyMap<string, Backend>;
  /** Contents by path. */
  readonly files: ReadonlyMap<string, string>;
}

/** After this time without a connection, a request tries another endpoint. */
export const connectSeconds = 2;
/** Distributions and systemd give this ID to no user. */
const workerId = 65_520;

export function planConfig(table: RoutingTable, options: ConfigOptions): ProxyConfig {
  const backends = new Map<string, Backend>();
  const sections = new Set<string>();
  const files = new Map<string, string>();
  const define: Definitions = {
    section: (text) => void sections.add(text),
    socket: (name) => `${options.isRoot ? '' : `${options.directory}/jail`}/${name}.sock`,
    backend: (planned) => {
      const target = withStreamTimeout(planned, options.timeoutSeconds);
      const lines = targetLines(target, define);
      const digest = digestOf(JSON.stringify([lines, target.upstream]));
      const name = `${target.upstream?.service.replace(/[^\w-]/g, '_') ?? 'answer'}_${digest}`;
      backends.set(name, { ...target, lines });
      return name;
    },
    file: (extension, content) => {
      const file = `${options.directory}/data/${digestOf(content)}.${extension}`;
      files.set(file, content);
      return file;
    },
  };
  const certificates = planAddressCertificates(table, options.fallbackPem);
  const frontends = options.schemes.flatMap((scheme) => [
    frontend(scheme, table, { ...options, certificates }, define),
    successor(scheme, define),
  ]);
  const kinds = new Set(filtersOf(table.routes).map(({ kind }) => kind));
  const targets = [...backends.values()];
  const text = [
    // A dispatched connection counts twice.
    globalSection(
      { ...options, maxConnections: options.maxConnections * (certificates.others.size > 0 ? 2 : 1) },
      [...bufferLines(targets, options.maxHeaderKilobytes), ...accessSettings(kinds, define)],
    ),
    ...sections,
    defaultsSection(options, targets),
    ...frontends,
    kinds.has('externalAuth') ? authFrontend(options) : '',
    section('backend no-route', [answer(404, 'No route matches this request.')]),
  ].join('');
  const description = [digestOf(text), ...options.schemes].join(' ');
  return { description, head: section('global', [`description ${description}`]) + text, backends, files };
}

function globalSection(
  { directory, threads, isRoot, maxConnections }: ConfigOptions,
  ofRoutes: readonly string[],
): string {
  return section('global', [
    ...(isRoot ? [`uid ${workerId}`, `gid ${workerId}`, `chroot ${directory}/jail`] : []),
    `stats socket ${directory}/worker.sock mode 600 level admin`,
    // A busy agent can need longer than the default of 10 s to send its command.
    'stats timeout 60s',
    `nbthread ${threads}`,
    `maxconn ${maxConnections}`,
    'no strict-limits',
    // The kernel would otherwise share the ports with another HAProxy of the machine.
    'noreuseport',
    'hard-stop-after 24h',
    // For normalize-uri.
    'expose-experimental-directives',
    'ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20',
    'ssl-load-extra-files none',
    // A thread's default cache has room for only a dozen of our buffers.
    '.if version_atleast(2.8)',
    `tune.memory.hot-size ${2 * 2 ** 20}`,
    '.endif',
    // The rest saves memory. HAProxy's own HTTP client is not used, but would load all CAs of the system.
    'httpclient.ssl.verify none',
    'tune.pattern.cache-size 0',
    ...ofRoutes,
  ]);
}

function accessSettings(kinds: ReadonlySet<Filter['kind']>, define: Definitions): readonly string[] {
  // All hosts share their TLS sessions, and a resumed one skips the check of its client certificate.
  const resumes = !kinds.has('clientCertificate');
  const hasLogins = kinds.has('password') || kinds.has('externalAuth');
  return [
    `ssl-default-bind-options ssl-min-ver TLSv1.2${resumes ? '' : ' no-tls-tickets'}`,
    `tune.ssl.cachesize ${resumes ? 1000 : 0}`,
    ...(hasLogins ? [`lua-load-per-thread ${define.file('lua', authScript)}`] : []),
  ];
}

function defaultsSection({ timeoutSeconds, isDraining }: ConfigOptions, targets: readonly Target[]): string {
  return section('defaults', [
    'mode http',
    'balance roundrobin',
    `timeout connect ${connectSeconds}s`,
    `timeout client ${clientTimeoutMilliseconds(targets, timeoutSeconds)}ms`,
    // A visitor who has vanished must not keep a connection for that long.
    'option clitcpka',
    'clitcpka-idle 120s',
    `timeout server ${timeoutSeconds}s`,
    'timeout http-request 15s',
    'timeout http-keep-alive 30s',
    'timeout client-fin 30s',
    `timeout tunnel ${tunnelMilliseconds}ms`,
    'retries 3',
    'option redispatch 1',
    // Closing an idle connection at a reload would lose a request that is just on its way.
    'option idle-close-on-response',
    ...(isDraining ? ['option httpclose'] : []),
  ]);
}

type FrontendOptions = ConfigOptions & { readonly certificates: AddressCertificates };

function frontend(
  scheme: Scheme,
  table: RoutingTable,
  options: FrontendOptions,
  define: Definitions,
): string {
  const { entrances = [] } = table;
  const challenges = scheme === 'http' ? table.challenges.map(challengeLine) : [];
  const { actions, choices } = routingLines(
    table.routes.filter(({ match }) => match.scheme === scheme),
    entrances,
    define,
  );
  return section(`frontend ${scheme}`, [
    ...bindLines(scheme, table, options, define),
    `bind ${options.directory}/jail/${scheme}.sock mode 666 accept-proxy`,
    ...sourceLines(entrances, options.insiders ?? [], challenges, define),
    // The new worker gets the request as it came. It could not see a client certificate.
    'http-request set-var(req.late) bool(1) if { stopping } { fc_http_major 1 } !{ ssl_c_used }',
    'http-request allow if { var(req.late) -m found }',
    ...pathLines,
    ...forwardingLines(scheme, options.trustedProxies),
    ...actions,
    `use_backend successor-${scheme} if { var(req.late) -m found }`,
    ...choices,
    'default_backend no-route',
  ]);
}

function bindLines(
  scheme: Scheme,
  table: RoutingTable,
  options: FrontendOptions,
  define: Definitions,
): readonly string[] {
  const { addresses, ports, certificates } = options;
  const binds = addresses.map(
    (address) => `bind ${address}:${ports[scheme]}${address === '::' ? ' v6only' : ''}`,
  );
  if (scheme === 'http') return binds;
  // HTTP/2 keeps its connection in spite of `httpclose`. A client that has nothing else, such as gRPC, still
  // gets it.
  const protocols = options.isDraining ? 'http/1.1,h2' : 'h2,http/1.1';
  const tlsWith = (list: string): string => `ssl crt-list ${list} alpn ${protocols}`;
  const usual = tlsWith(certificateList(table, certificates.firstPem, define));
  if (certificates.others.size === 0) return binds.map((bind) => `${bind} ${usual}`);
  return dispatchByAddress(certificates.others, { ...options, binds, usual, tlsWith }, define);
}

function challengeLine([token, text]: RoutingTable['challenges'][number]): string {
  return `http-request return status 200 content-type text/plain string ${word(text)} if { path /.well-known/acme-challenge/${word(token)} }`;
}

/**
 * After a reload, the old worker learns of no further endpoints. So it passes the last request of each idle
 * connection to the new worker. HTTP/2 needs none of this, because it can tell a client to reconnect.
 */
function successor(scheme: Scheme, define: Definitions): string {
  return section(`backend successor-${scheme}`, [
    `timeout server ${maxTimeoutMilliseconds}ms`,
    'option http-server-close',
    `server successor ${define.socket(scheme)} send-proxy-v2`,
  ]);
}

/** Passes the questions of `auth-script.ts` to the pods. Only HAProxy itself can reach the socket. */
function authFrontend({ directory }: ConfigOptions): string {
  return section('frontend auth', [
    `bind ${directory}/jail/auth.sock mode 666`,
    'http-request set-var(req.backend) req.hdr(x-trivet-backend)',
    'http-request del-header x-trivet-backend',
    'use_backend %[var(req.backend)]',
  ]);
}
