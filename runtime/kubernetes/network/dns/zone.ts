/** The DNS zone of the cluster, and the record that describes it. Pure. */
import { type DnsRecord, recordTypes, writeName } from './message.ts';

export const zone = 'cluster.local';
export const serverName = `ns.dns.${zone}`;
/** How long clients may reuse an answer. This time is short, so that they notice changes soon. */
export const ttlSeconds = 5;

export const startOfAuthority: DnsRecord = {
  name: zone,
  type: recordTypes.SOA,
  ttlSeconds,
  data: Buffer.concat([
    writeName(serverName),
    writeName(`hostmaster.${zone}`),
    // The first four numbers are serial, refresh, retry and expiry, which only secondary servers use. The
    // last number says how long clients may remember that a name does not exist.
    ...[1, 7200, 1800, 86_400, ttlSeconds].map((number) => {
      const bytes = Buffer.alloc(4);
      bytes.writeUInt32BE(number);
      return bytes;
    }),
  ]),
};
