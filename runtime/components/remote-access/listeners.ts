/**
 * The listeners of a site on the relay, and the greeting of a connection to one. Sites, operators and the
 * relay's configuration all derive the listeners from a name, so nobody allocates ports. Released versions
 * depend on this derivation. Pure.
 */
import { hash } from 'node:crypto';
import type { Endpoint } from '../../peers/endpoint.ts';

/** Each machine takes one. The others replace those that the relay still holds for lost connections. */
export const listenersPerSite = 16;
/** The ports end below 32768, where Linux begins those of outgoing connections. */
const ports = { first: 10_000, blocks: 1_400 };

/** `fingerprint` only answers with that of the machine's key. The others lead to its ports. */
const serviceBytes = { peers: 'p', api: 'a', dashboard: 'd', fingerprint: 'f' } as const;
export type Service = keyof typeof serviceBytes;
export const services = Object.keys(serviceBytes) as readonly Service[];
export const greetingBytes = 17;

/** The first bytes of a connection. They name the machine, because another may have taken its listener. */
export function greetingOf(service: Service, fingerprint: string): string {
  const machine = service === 'fingerprint' ? '' : fingerprint;
  return (serviceBytes[service] + machine).padEnd(greetingBytes).slice(0, greetingBytes);
}

/** The fleet's owner chooses the names of sites, so a site cannot claim the listeners of another one. */
export function listenerNameOfSite(site: string): string {
  return `site/${site}`;
}

/** Outside of a fleet, clusters from one image have the same name, and differ only in their IDs. */
export function listenerNameOfCluster(clusterId: string): string {
  return `cluster/${clusterId}`;
}

/** They share one loopback address. It is never in 127.0.0.0/16, where the relay's own programs listen. */
export function listenersOf(listenerName: string): readonly Endpoint[] {
  const digest = hash('sha256', `trivet-remote-access ${listenerName}`, 'buffer');
  const part = (index: number, count: number) => digest.readUInt32BE(4 * index) % count;
  const host = `127.${1 + part(0, 254)}.${part(1, 256)}.${1 + part(2, 254)}`;
  const first = ports.first + part(3, ports.blocks) * listenersPerSite;
  return Array.from({ length: listenersPerSite }, (_, index) => ({ host, port: first + index }));
}
