/**
 * Answers DNS questions about Services and their endpoints, as the specification requires. Pure.
 * (https://github.com/kubernetes/dns/blob/master/docs/specification.md)
 */
import { isIP } from 'node:net';
import type { Service } from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../apiserver/schemas/generated/types/api-discovery-v1.ts';
import { contains, normalAddress, normalRange, type Range } from '../addresses.ts';
import { type DnsRecord, recordTypes, writeAddress, writeName, writeService, writeText } from './message.ts';

export const zone = 'cluster.local';
const schemaVersion = '1.1.0';
/** How long clients may reuse an answer. This time is short, so that they notice changes soon. */
export const ttlSeconds = 5;

export interface ClusterNames {
  /** Null if there is no Service with this key, `NAMESPACE/NAME`. */
  readonly service: (key: string) => Service | null;
  readonly slices: (key: string) => readonly EndpointSlice[];
  readonly hasNamespace: (name: string) => boolean;
  /** The keys of the Services that have this address, or that have an endpoint with it. */
  readonly servicesAt: (address: string) => readonly string[];
  readonly isLost: (nodeName: string, address: string) => boolean;
  /** The addresses of pods and Services. */
  readonly ranges: () => readonly Range[];
}

export type Found =
  /** The name exists. It may have no records of the wanted type. */
  | { readonly kind: 'records'; readonly records: readonly DnsRecord[] }
  /** The name is an alias of another name. */
  | { readonly kind: 'alias'; readonly target: string }
  | { readonly kind: 'missing' }
  /** The name does not belong to the cluster. */
  | { readonly kind: 'foreign' };

const missing: Found = { kind: 'missing' };

/** @param name in lower case, without the dot at the end */
export function findName(name: string, type: number, cluster: ClusterNames): Found {
  if (name.endsWith('.arpa')) return findAddress(name, type, cluster);
  if (name !== zone && !name.endsWith(`.${zone}`)) return { kind: 'foreign' };
  const labels = name.slice(0, -zone.length - 1).split('.');
  const kind = labels.pop();
  if (kind === '') return ofType(type, []);
  if (kind === 'dns-version' && labels.length === 0)
    return ofType(type, [recordOf(recordTypes.TXT, writeText(schemaVersion))]);
  if (kind === 'pod') return findPod(labels, type);
  if (kind !== 'svc') return missing;
  const [namespace, service, ...inner] = labels.reverse();
  if (namespace === undefined) return ofType(type, []);
  if (service === undefined) return cluster.hasNamespace(namespace) ? ofType(type, []) : missing;
  return findService(`${namespace}/${service}`, inner, type, cluster);
}

/** @param inner the labels before the name of the Service, in reverse order */
function findService(key: string, inner: readonly string[], type: number, cluster: ClusterNames): Found {
  const service = cluster.service(key);
  if (service === null) return missing;
  const { spec = {} } = service;
  if (spec.type === 'ExternalName')
    return inner.length === 0 ? { kind: 'alias', target: nameWithoutDot(spec.externalName ?? '') } : missing;
  const endpoints = spec.clusterIP === 'None' ? endpointsOf(key, cluster) : null;
  const [first = '', second] = inner;
  if (first.startsWith('_')) return findPort(key, service, endpoints, [first, second], type);
  if (inner.length > 1) return missing;
  if (endpoints === null)
    return inner.length === 0
      ? ofType(type, addressRecords(spec.clusterIPs ?? [spec.clusterIP ?? '']))
      : missing;
  const wanted = endpoints.filter(({ hostname }) => inner.length === 0 || hostname === first);
  return wanted.length === 0 ? missing : ofType(type, addressRecords(wanted.map(({ address }) => address)));
}

/** Answers for `_PORT._PROTOCOL.SERVICE`. */
function findPort(
  key: string,
  { spec }: Service,
  endpoints: readonly NamedEndpoint[] | null,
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
  const base = nameOf(key);
  const targets =
    endpoints === null
      ? [writeService(port.port, base)]
      : endpoints.flatMap(({ hostname, ports: own }) => {
          const number = own.get(port.name ?? '');
          return number === undefined ? [] : [writeService(number, `${hostname}.${base}`)];
        });
  return targets.length === 0
    ? missing
    : ofType(
        type,
        targets.map((data) => recordOf(recordTypes.SRV, data)),
      );
}

interface NamedEndpoint {
  readonly address: string;
  readonly hostname: string;
  /** The port numbers, by port name. */
  readonly ports: ReadonlyMap<string, number>;
}

function endpointsOf(key: string, cluster: ClusterNames): readonly NamedEndpoint[] {
  return cluster.slices(key).flatMap(({ endpoints, ports }) => {
    const numbers = new Map((ports ?? []).map(({ name, port }) => [name ?? '', port ?? 0]));
    return (endpoints ?? []).flatMap(({ addresses, conditions, hostname, nodeName }) => {
      const address = normalAddress(addresses?.[0] ?? '')?.text;
      if (address === undefined || conditions?.ready === false) return [];
      if (cluster.isLost(nodeName ?? '', address)) return [];
      return [{ address, hostname: hostname || address.replace(/[.:]/g, '-'), ports: numbers }];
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
    return own.map(({ hostname }) => `${hostname}.${nameOf(key)}`);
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

function ofType(type: number, records: readonly DnsRecord[]): Found {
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
