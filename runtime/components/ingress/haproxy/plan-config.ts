/** Plans HAProxy's configuration for a routing table. `servers.ts` adds the endpoints. Pure. */
import { type RoutingTable, type Scheme, standardPorts, type Target } from '../routes/route.ts';
import { answer, filterLines, maxTimeoutMilliseconds, tunnelMilliseconds } from './filter-lines.ts';
import { type Definitions, routingLines } from './routing-lines.ts';
import { digestOf, section, word } from './words.ts';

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
  /** The machine is about to restart, so no connection may outlast its request. */
  readonly isDraining?: boolean;
}

export interface ConfigOptions extends ProxyHost, ProxySettings {
  /** The schemes whose ports are free. */
  readonly schemes: readonly Scheme[];
  readonly fallbackPem: string;
}

export interface ProxyConfig {
  /** The digest and the schemes. A running HAProxy reports it, and needs a reload if it differs. */
  readonly description: string;
  /** All sections but the backends of routes. */
  readonly head: string;
  /** By name. A name depends only on the backend's content, so it survives changes of other routes. */
  readonly backends: ReadonlyMap<string, Target>;
  /** Contents by path. */
  readonly files: ReadonlyMap<string, string>;
}

/** After this time without a connection, a request tries another endpoint. */
export const connectSeconds = 2;
/** Distributions and systemd give this ID to no user. */
const workerId = 65_520;

export function planConfig(table: RoutingTable, options: ConfigOptions): ProxyConfig {
  const backends = new Map<string, Target>();
  const files = new Map<string, string>();
  const define: Definitions = {
    backend: (target) => {
      const digest = digestOf(JSON.stringify([target.filters.map(filterLines), target.upstream]));
      const name = `${target.upstream?.service.replace(/[^\w-]/g, '_') ?? 'answer'}_${digest}`;
      backends.set(name, target);
      return name;
    },
    file: (extension, content) => {
      const file = `${options.directory}/data/${digestOf(content)}.${extension}`;
      files.set(file, content);
      return file;
    },
  };
  const text = [
    globalSection(options),
    defaultsSection(options),
    ...options.schemes.flatMap((scheme) => [
      frontend(scheme, table, options, define),
      successor(scheme, options),
    ]),
    section('backend no-route', [answer(404, 'No route matches this request.')]),
  ].join('');
  const description = [digestOf(text), ...options.schemes].join(' ');
  return { description, head: section('global', [`description ${description}`]) + text, backends, files };
}

function globalSection({ directory, threads, isRoot, maxConnections }: ConfigOptions): string {
  return section('global', [
    ...(isRoot ? [`uid ${workerId}`, `gid ${workerId}`, `chroot ${directory}/jail`] : []),
    `stats socket ${directory}/worker.sock mode 600 level admin`,
    `nbthread ${threads}`,
    `maxconn ${maxConnections}`,
    'no strict-limits',
    // The kernel would otherwise share the ports with another HAProxy of the machine.
    'noreuseport',
    'hard-stop-after 24h',
    // For normalize-uri.
    'expose-experimental-directives',
    'ssl-default-bind-options ssl-min-ver TLSv1.2',
    'ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20',
    'ssl-load-extra-files none',
    // The rest saves memory. HAProxy's own HTTP client is not used, but would load all CAs of the system.
    'httpclient.ssl.verify none',
    'tune.ssl.cachesize 1000',
    'tune.pattern.cache-size 0',
  ]);
}

function defaultsSection({ timeoutSeconds, isDraining }: ConfigOptions): string {
  return section('defaults', [
    'mode http',
    'balance roundrobin',
    `timeout connect ${connectSeconds}s`,
    `timeout client ${timeoutSeconds}s`,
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

function frontend(scheme: Scheme, table: RoutingTable, options: ConfigOptions, define: Definitions): string {
  // HTTP/2 keeps its connection in spite of `httpclose`. A client that has nothing else, such as gRPC, still
  // gets it.
  const protocols = options.isDraining ? 'http/1.1,h2' : 'h2,http/1.1';
  const tls =
    scheme === 'https' ? ` ssl crt-list ${certificateList(table, options, define)} alpn ${protocols}` : '';
  const { actions, choices } = routingLines(
    table.routes.filter(({ match }) => match.scheme === scheme),
    define,
  );
  const normalizers = [
    // Without `strict`, HAProxy 3.0 decodes nothing if the rule has a condition.
    'percent-decode-unreserved strict',
    'path-merge-slashes',
    'path-strip-dot',
    'path-strip-dotdot full',
  ];
  return section(`frontend ${scheme}`, [
    ...options.addresses.map(
      (address) => `bind ${address}:${options.ports[scheme]}${address === '::' ? ' v6only' : ''}${tls}`,
    ),
    `bind ${options.directory}/jail/${scheme}.sock mode 666 accept-proxy`,
    ...(scheme === 'http' ? table.challenges.map(challengeLine) : []),
    // The route and the application must see the same path.
    'http-request set-var(req.odd) bool(1) if { path -m sub % /. // }',
    ...normalizers.map((name) => `http-request normalize-uri ${name} if { var(req.odd) -m found }`),
    'http-request del-header forwarded',
    'http-request del-header x-forwarded- -m beg',
    'http-request set-header x-real-ip %[src]',
    'http-request add-header x-forwarded-for %[src]',
    'http-request add-header x-forwarded-host %[req.fhdr(host)]',
    `http-request add-header x-forwarded-proto ${scheme}`,
    `http-request add-header x-forwarded-port ${standardPorts[scheme]}`,
    ...actions,
    `use_backend successor-${scheme} if { stopping } { fc_http_major 1 }`,
    ...choices,
    'default_backend no-route',
  ]);
}

function challengeLine([token, text]: RoutingTable['challenges'][number]): string {
  return `http-request return status 200 content-type text/plain string ${word(text)} if { path /.well-known/acme-challenge/${word(token)} }`;
}

/**
 * After a reload, the old worker learns of no further endpoints. So it passes the last request of each idle
 * connection to the new worker. HTTP/2 needs none of this, because it can tell a client to reconnect.
 */
function successor(scheme: Scheme, { directory, isRoot }: ConfigOptions): string {
  return section(`backend successor-${scheme}`, [
    `timeout server ${maxTimeoutMilliseconds}ms`,
    'option http-server-close',
    `server successor ${isRoot ? '' : `${directory}/jail`}/${scheme}.sock send-proxy-v2`,
  ]);
}

/** The first line has the certificate for visitors whom no other fits. */
function certificateList(
  { certificates }: RoutingTable,
  { fallbackPem }: ConfigOptions,
  define: Definitions,
): string {
  const usual = certificates.find(({ host }) => host === '')?.pem ?? fallbackPem;
  const entries = [{ pem: usual, host: '!*' }, ...certificates.filter(({ host }) => host !== '')];
  return define.file('list', entries.map(({ pem, host }) => `${define.file('pem', pem)} ${host}\n`).join(''));
}
