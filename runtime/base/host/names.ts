/** The host's ways to find other machines: DNS, and UDP sockets for multicast DNS. */
import dns, { type LookupAddress } from 'node:dns';

export { createSocket } from 'node:dgram';
export { lookup, Resolver } from 'node:dns/promises';

/** Calls back with all addresses of a name. */
export function lookUpAll(name: string, done: (error: Error | null, found: LookupAddress[]) => void): void {
  dns.lookup(name, { all: true }, done);
}
