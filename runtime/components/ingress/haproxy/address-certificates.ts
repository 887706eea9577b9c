/**
 * Chooses the certificate for a client that connects to an IP address, and so sends no server name (RFC 6066,
 * section 3). HAProxy has one such certificate for each socket. Pure.
 */
import { isIPv4 } from 'node:net';
import type { RoutingTable } from '../routes/route.ts';
import { maxTimeoutMilliseconds } from './filter-lines.ts';
import { type Definitions, section } from './words.ts';

export interface AddressCertificates {
  /** The certificate for visitors whom no other fits. */
  readonly firstPem: string;
  /** The addresses that need another certificate, by its PEM. Most sites have none. */
  readonly others: ReadonlyMap<string, readonly string[]>;
}

interface DispatchOptions {
  readonly directory: string;
  readonly maxConnections: number;
  /** The lines that bind the public port. */
  readonly binds: readonly string[];
  /** The options of TLS for all other visitors. */
  readonly usual: string;
  readonly tlsWith: (certificateList: string) => string;
}

export function planAddressCertificates(
  { certificates }: RoutingTable,
  fallbackPem: string,
): AddressCertificates {
  const ofAddresses = certificates.filter(({ host }) => isIPv4(host));
  const firstPem = (certificates.find(({ host }) => host === '') ?? ofAddresses[0])?.pem ?? fallbackPem;
  const groups = Map.groupBy(
    ofAddresses.filter(({ pem }) => pem !== firstPem),
    ({ pem }) => pem,
  );
  return { firstPem, others: new Map([...groups].map(([pem, same]) => [pem, same.map(({ host }) => host)])) };
}

/**
 * Defines a frontend that passes each connection to an inner socket with the right certificate. A socket on
 * each address cannot do that, because Linux refuses it beside the socket on all addresses.
 * @returns the lines that bind the inner sockets
 */
export function dispatchByAddress(
  others: AddressCertificates['others'],
  { directory, maxConnections, binds, usual, tlsWith }: DispatchOptions,
  define: Definitions,
): readonly string[] {
  const sockets = [...others].map(([pem, addresses], index) => ({
    name: `tls-${index + 1}`,
    tls: tlsWith(define.file('list', `${define.file('pem', pem)} !*\n`)),
    addresses: define.file('list', `${addresses.join('\n')}\n`),
  }));
  const all = [{ name: 'tls-0', tls: usual }, ...sockets];
  // The frontend behind the inner sockets has the real timeouts.
  const patience = `${maxTimeoutMilliseconds}ms`;
  define.section(
    section('frontend by-address', [
      'mode tcp',
      ...binds,
      `maxconn ${maxConnections}`,
      `timeout client ${patience}`,
      'tcp-request inspect-delay 15s',
      'tcp-request content accept if { req.ssl_hello_type 1 }',
      ...sockets.map(
        ({ name, addresses }) => `use_backend ${name} if { dst -f ${addresses} } !{ req.ssl_sni -m found }`,
      ),
      'default_backend tls-0',
    ]),
  );
  for (const { name } of all)
    define.section(
      section(`backend ${name}`, [
        'mode tcp',
        'timeout connect 15s',
        `timeout server ${patience}`,
        `timeout tunnel ${patience}`,
        `server inner ${define.socket(name)} send-proxy-v2`,
      ]),
    );
  return all.map(({ name, tls }) => `bind ${directory}/jail/${name}.sock mode 666 accept-proxy ${tls}`);
}
