/** Asks the site's networks for the IPv4 addresses of `.local` names, by multicast DNS (RFC 6762). */
import { isIPv4 } from 'node:net';
import { encode } from 'dns-packet';
import { isInRange } from '../../../../base/ip-address.ts';
import { decodePlausible } from '../../../../cluster/discovery/announcement.ts';
import { MdnsSocket } from '../../../../cluster/discovery/mdns-socket.ts';
import { ownNetworks } from '../../../../cluster/discovery/own-networks.ts';

export interface HeardAddress {
  /** In lower case. */
  readonly name: string;
  readonly address: string;
  readonly ttlSeconds: number;
}

export interface OpenLinks {
  readonly ask: (name: string) => void;
  readonly close: () => void;
}

/** No device has such an address. These lead to the pod itself, to its node, or to a cloud's metadata. */
const refusedRanges = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/24', '169.254.169.254/32', '224.0.0.0/3'];

/**
 * Questions leave from port 5353, and answers go to the group. A host's firewall would drop direct answers to
 * another port, because they come from an address that was not asked.
 */
export function openLinks(onHeard: (heard: readonly HeardAddress[]) => void): OpenLinks {
  const links = ownNetworks().map((network) => {
    const ready = Promise.withResolvers<void>();
    const socket = new MdnsSocket(
      { family: 'IPv4', multicastInterface: network.split('/')[0] ?? '', hearsOnlyGroup: true },
      ready.resolve,
      (bytes, sender) => {
        // Each socket hears every link on which any program has joined the group, perhaps also that of a pod.
        if (isInRange(sender, network)) onHeard(readAddresses(bytes));
      },
    );
    return { socket, ready: ready.promise };
  });
  return {
    ask: (name) => {
      const question = encode({ type: 'query', id: 0, questions: [{ name, type: 'A' }] });
      for (const { socket, ready } of links) void ready.then(() => socket.send(question));
    },
    close: () => {
      for (const { socket } of links) socket.close();
    },
  };
}

export function readAddresses(bytes: Uint8Array): readonly HeardAddress[] {
  const packet = decodePlausible(bytes);
  if (packet?.type !== 'response') return [];
  return [...(packet.answers ?? []), ...(packet.additionals ?? [])].flatMap((record) => {
    // A device withdraws an address with a TTL of 0.
    if (record.type !== 'A' || !record.ttl) return [];
    if (!isIPv4(record.data) || refusedRanges.some((range) => isInRange(record.data, range))) return [];
    return [{ name: record.name.toLowerCase(), address: record.data, ttlSeconds: record.ttl }];
  });
}
