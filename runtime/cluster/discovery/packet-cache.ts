/**
 * Remembers what the last packets of multicast DNS have said. Nodes repeat the same few packets every second
 * while a member is missing, and decoding them would take a fifth of the core thread's time.
 */
import { recentResults } from '../../base/recent-results.ts';
import { type HeardPacket, readAddresses, readPacket } from './announcement.ts';

/** A full cache is cleared, so that a flood of different packets cannot fill the memory. */
const maxPackets = 128;

export interface ReadPacket {
  /** Null if the packet is invalid, or has nothing to do with nodes. */
  readonly packet: HeardPacket | null;
  /** The addresses in an announcement. */
  readonly addresses: readonly string[];
}

export function packetCache(): (bytes: Uint8Array) => ReadPacket {
  const readText = recentResults(maxPackets, (text: string) => read(Buffer.from(text, 'latin1')));
  return (bytes) => readText(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1'));
}

function read(bytes: Uint8Array): ReadPacket {
  const packet = readPacket(bytes);
  return { packet, addresses: packet?.kind === 'announcement' ? readAddresses(bytes) : [] };
}
