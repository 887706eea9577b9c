/** The entries of the setting `cluster.blockedForPods`: destinations that pods may not reach. Pure. */
import { isIP } from 'node:net';
import * as z from 'zod';

export interface Destination {
  /** A range such as `192.0.2.0/24`, or `nodes` for all addresses of the cluster's machines. */
  readonly hosts: string;
  /** For `nodes`: the floating addresses, at which any node may answer. */
  readonly floating?: readonly string[];
  /** Null for all protocols and ports except that of DNS. */
  readonly port: number | null;
}

/** The usual metadata address, that of Scaleway, and Azure's WireServer. */
const metadataAddresses = ['169.254.169.254', '169.254.42.42', '168.63.129.16'];
/** The longest list then takes less than a quarter of the 16 KiB that all settings of a cluster share. */
const maxEntries = 64;
const maxPort = 65_535;

export const blockedSchema = z
  .array(
    z
      .string()
      .refine(
        (entry) => readDestinations(entry, 0) !== null,
        'must be metadata, peers, nodes:PORT, or an address or range with an optional port, such as 192.0.2.7, 192.0.2.0/24:502 or [2001:db8::1]:80',
      ),
  )
  .max(maxEntries, `can have at most ${maxEntries} entries: join addresses into ranges`);

/** Returns null if the entry is invalid. */
export function readDestinations(entry: string, peerPort: number): readonly Destination[] | null {
  if (entry === 'metadata')
    return metadataAddresses.map((address) => ({ hosts: `${address}/32`, port: null }));
  if (entry === 'peers') return [{ hosts: 'nodes', port: peerPort }];
  const [, bracketed, plain, digits] = /^(?:\[(.+)\]|([^:]+)):([1-9]\d{0,4})$/.exec(entry) ?? [];
  const port = digits === undefined ? null : Number(digits);
  const hosts = plain === 'nodes' ? plain : readRange(bracketed ?? plain ?? entry);
  return hosts === null || (port ?? 0) > maxPort ? null : [{ hosts, port }];
}

function readRange(text: string): string | null {
  const [, address = '', prefix] = /^([\d.]+|[\da-f:]+)(?:\/(0|[1-9]\d{0,2}))?$/i.exec(text) ?? [];
  const bits = isIP(address) === 4 ? 32 : 128;
  const length = Number(prefix ?? bits);
  return isIP(address) === 0 || length > bits ? null : `${address}/${length}`;
}
