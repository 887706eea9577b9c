/**
 * Answers DNS questions about Services and their endpoints, as the specification requires. Pure.
 * (https://github.com/kubernetes/dns/blob/master/docs/specification.md)
 */
import { isIP } from 'node:net';
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import { contains, normalAddress, normalRange, type Range } from '../addresses.ts';
import { type DnsRecord, recordTypes, writeAddress, writeName, writeService, writeText } from './message.ts';
import { serverName, startOfAuthority, ttlSeconds, zone } from './zone.ts';

const schemaVersion = '1.1.0';

export interface ClusterNames {
  /** The addresses at which pods reach this server. */
  readonly serverAddresses: readonly string[];
  /** Null if there is no Service with this key, `NAMESPACE/NAME`. */
  readonly service: (key: string) => Service | null;
  readonly slices: (key: string) => readonly EndpointSlice[];
  readonly hasNamespace: (name: string) => boolean;
  /** The keys of the Services that have this address, or that have an endpoint with it. */
  readonly servicesAt: (address: string) => readonly string[];
  /** The keys of the Services that have this alias, `NAMESPACE/ALIAS`. Default: none. */
  readonly servicesNamed?: (alias: string) => readonly string[];
  /** The namespace whose Services the client finds without a search list. Default: none. */
  readonly namespaceOf?: (client: string) => string | null;
  readonly isLost: (nodeName: string, address: string) => boolean;
  /** The addresses of the site's `.local` names. Default: none. */
  readonly siteNames?: ReadonlyMap<string, readonly string[]> | undefined;
  /** The addresses of pods and Services. */
  readonly ranges: () => readonly Range[];
}

export type Found =
  /** The name exists. It may have no records of the wanted type. */
  | {
      readonly kind: 'records';
      readonly records: readonly DnsRecord[];
      readonly additional?: readonly DnsRecord[];
    }
  /** The name is an alias of another name. */
  | { readonly kind: 'alias'; readonly target: string }
  | { readonly kind: 'missing' }
  /** The name does not belong to the cluster. `fallback` answers if the other servers do not know it. */
  | { readonly kind: 'foreign'; readonly fallback?: readonly DnsRecord[] };

const missing: Found = { kind: 'missing' };

/** Like `findName`. Programs such as nginx ignore the search list, which Docker's names do not need. */
export function findNameFor(client: string, name: string, type: number, cluster: ClusterNames): Found {
  const found = findName(name, type, cluster);
  const namespace = found.kind === 'foreign' && cluster.namespaceOf?.(client);
  const near = namespace ? findName(`${name}.${namespace}.svc.${zone}`, type, cluster) : missing;
  return near.kind === 'missing' ? found : near;
}

/** @param name in lower case, without the dot at the end */
export function findName(name: string, type: number, cluster: ClusterNames): Found {
  if (name.endsWith('.arpa')) return findAddress(name, type, cluster);
  if (name !== zone && !name.endsWith(`.${zone}`)) return findSiteName(name, type, cluster);
  const labels = name.slice(0, -zone.length - 1).split('.');
  const kind = labels.pop();
  if (kind === '') return ofType(type, [startOfAuthority, recordOf(recordTypes.NS, writeName(serverName))]);
  if (name === serverName) return ofType(type, addressRecords(cluster.serverAddresses));
  if (kind === 'dns' && labels.length === 0) return ofType(type, []);
  if (kind === 'dns-version' && labels.length === 0)
    return ofType(type, [recordOf(recordTypes.TXT, writeText(schemaVersion))]);
  if (kind === 'pod') return findPod(labels, type);
  if (kind !== 'svc') return missing;
  const [namespace, service, ...inner] = labels.reverse();
  if (namespace === undefined) return ofType(type, []);
  if (service === undefined) return cluster.hasNamespace(namespace) ? ofType(type, []) : missing;
  const found = findService(`${namespace}/${service}`, inner, type, cluster);
  if (found.kind !== 'missing') return found;
  const keys = cluster.servicesNamed?.(`${namespace}/${[service, ...inner].reverse().join('.')}`) ?? [];
  const named = keys
    .map((key) => findService(key, [], type, cluster))
    .filter((one) => one.kind === 'records');
  return named.length === 0 ? missing : { kind: 'records', records: named.flatMap(({ records }) => records) };
}

/**
 * A name such as `db.corp.local` may belong to the company's name server, and no Ingress may take it away.
 */
function findSiteName(name: string, type: number, { siteNames }: ClusterNames): Found {
  const addresses = siteNames?.get(name);
  if (addresses === undefined) return { kind: 'foreign' };
  const found = ofType(type, addressRecords(addresses));
  return name.split('.').length === 2 ? found : { kind: 'foreign', fallback: found.records };
}

/** @param inner the labels before the name of the Service, in reverse order */
function findService(key: string, inner: readonly string[], type: number, cluster: ClusterNames): Found {
  const service = cluster.service(key);
  if (service === null) return missing;
  const { spec = {} } = service;
  if (spec.type === 'ExternalName')
    return inner.length === 0 ? { kind: 'alias', target: nameWithoutDot(spec.externalName ?? '') } : missing;
  const [first = '', second] = inner;
  const isPort = first.startsWith('_');
  if (inner.length > (isPort ? 2 : 1)) return missing;
  const isEndpoint = inner.length > 0 && !isPort;
  const all =
    isEndpoint || spec.clusterIP === 'None' ? endpointsOf(key, cluster) : clusterHosts(key, service);
  if (isPort) return findPort(service, all, [first, second], type);
  const hosts = isEndpoint ? all.filter(({ name }) => name.startsWith(`${first}.`)) : all;
  if (hosts.length === 0) return missing;
  if (type !== recordTypes.SRV) return ofType(type, addressRecords(hosts.map(({ address }) => address)));
  // Databases find their peers with this question, also if their Service has no ports.
  return serviceRecords(hosts, ({ ports }) => (ports.size === 0 ? [0] : [...ports.values()]));
}

/** Answers for `_PORT._PROTOCOL.SERVICE`. */
function findPort(
  { spec }: Service,
  hosts: readonly Host[],
  [protocol, portLabel]: readonly [string, string | undefined],
  type: number,
): Found {
  const ports = (spec?.ports ?? []).filter(
    (port) => `_${(port.protocol ?? 'TCP').toLowerCase()}` === protocol,
  );
  if (ports.length === 0) return missing;
  // The name `_PROTOCOL.SERVICE` (without a port label) exists, but has no records.
  if (portLabel === undefined) return ofType(type, []);
  const port = ports.find(({ name }) => name !== undefined && `_${name}` === portLabel);
  if (port === undefined) return missing;
  const { name = '' } = port;
  const serving = hosts.filter((host) => host.ports.has(name));
  if (serving.length === 0) return missing;
  if (type !== recordTypes.SRV && type !== recordTypes.ANY) return ofType(type, []);
  return serviceRecords(serving, (host) => [host.ports.get(name) ?? 0]);
}

/** Returns one SRV record for each name and port, and the addresses of these names. */
function serviceRecords(hosts: readonly Host[], portsOf: (host: Host) => readonly number[]): Found {
  const named = [...Map.groupBy(hosts, ({ name }) => name)];
  return {
    kind: 'records',
    records: named.flatMap(([name, same]) =>
      [...new Set(same.flatMap(portsOf))].map((port) => recordOf(recordTypes.SRV, writeService(port, name))),
    ),
    additional: named.flatMap(([name, same]) =>
      addressRecords(same.map(({ address }) => address)).map((record) => ({ ...record, name })),
    ),
  };
}

/** An address of a Service or of an endpoint, with its full DNS name. */
interface Host {
  readonly address: string;
  readonly name: string;
  /** The port numbers, by port name. */
  readonly ports: ReadonlyMap<string, number>;
}

function clusterHosts(key: string, { spec = {} }: Service): readonly Host[] {
  const ports = new Map((spec.ports ?? []).map(({ name, port }) => [name ?? '', port]));
  return (spec.clusterIPs ?? [spec.clusterIP ?? '']).map((address) => ({
    address,
    name: nameOf(key),
    ports,
  }));
}

function endpointsOf(key: string, cluster: ClusterNames): readonly Host[] {
  const domain = nameOf(key);
  return cluster.slices(key).flatMap(({ endpoints, ports }) => {
    const numbers = new Map((ports ?? []).map(({ name, port }) => [name ?? '', port ?? 0]));
    return (endpoints ?? []).flatMap(({ addresses, conditions, hostname, nodeName }) => {
      const address = normalAddress(addresses?.[0] ?? '')?.text;
      if (address === undefined || conditions?.ready === false) return [];
      if (cluster.isLost(nodeName ?? '', address)) return [];
      return [{ address, name: `${hostname || address.replace(/[.:]/g, '-')}.${domain}`, ports: numbers }];
    });
  });
}

/**
 * Answers for `10-42-1-7.NAMESPACE.pod`. The specification requires an answer even if there is no such pod.
 */
function findPod(labels: readonly string[], type: number): Found {
  const [text = ''] = labels;
  if (labels.length < 2) return ofType(type, []);
  const address = [text.replaceAll('-', '.'), text.replaceAll('-', ':')].find((each) => isIP(each) !== 0);
  return labels.length === 2 && address !== undefined ? ofType(type, addressRecords([address])) : missing;
}

/** Answers for `7.1.42.10.in-addr.arpa`, and the same for IPv6. */
function findAddress(name: string, type: number, cluster: ClusterNames): Found {
  const address = addressOfName(name);
  if (address === null) return { kind: 'foreign' };
  const names = cluster.servicesAt(address).flatMap((key) => {
    if (cluster.service(key)?.spec?.clusterIP !== 'None') return [nameOf(key)];
    const own = endpointsOf(key, cluster).filter((endpoint) => endpoint.address === address);
    return own.map((endpoint) => endpoint.name);
  });
  if (names.length > 0)
    return ofType(
      type,
      names.map((each) => recordOf(recordTypes.PTR, writeName(each))),
    );
  const range = normalRange(`${address}/${address.includes(':') ? 128 : 32}`) as Range;
  return cluster.ranges().some((own) => contains(own, range)) ? missing : { kind: 'foreign' };
}

function addressOfName(name: string): string | null {
  const labels = name.split('.').slice(0, -2).reverse();
  const text = name.endsWith('.in-addr.arpa')
    ? labels.join('.')
    : (labels.join('').match(/.{4}/g) ?? []).join(':');
  const isWhole = name.endsWith('.ip6.arpa') ? labels.length === 32 : labels.length === 4;
  return isWhole ? (normalAddress(text)?.text ?? null) : null;
}

function nameOf(key: string): string {
  const [namespace, service] = key.split('/');
  return `${service}.${namespace}.svc.${zone}`;
}

function nameWithoutDot(name: string): string {
  return name.toLowerCase().replace(/\.$/, '');
}

function ofType(type: number, records: readonly DnsRecord[]): Extract<Found, { kind: 'records' }> {
  return {
    kind: 'records',
    records: records.filter((record) => type === recordTypes.ANY || record.type === type),
  };
}

function addressRecords(addresses: readonly string[]): readonly DnsRecord[] {
  return [...new Set(addresses)]
    .filter((address) => isIP(address) !== 0)
    .map((address) =>
      recordOf(address.includes(':') ? recordTypes.AAAA : recordTypes.A, writeAddress(address)),
    );
}

function recordOf(type: number, data: Buffer): DnsRecord {
  return { name: '', type, ttlSeconds, data };
}
