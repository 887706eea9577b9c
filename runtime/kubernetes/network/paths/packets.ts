/** Writes the IPv4 packets with which a node probes the paths of its pods (RFC 791, 768, 9293). Pure. */
import { writeAddress } from '../dns/message.ts';

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

const protocols = { tcp: 6, udp: 17 } as const;

/** UDP over IPv4 needs no checksum, but the rules of nft 1.0.6 would turn a missing one into a wrong one. */
export function udpPacket(from: Endpoint, to: Endpoint, payload: Buffer): Buffer {
  const datagram = Buffer.concat([withPorts(8, from, to), payload]);
  datagram.writeUInt16BE(datagram.length, 4);
  datagram.writeUInt16BE(checksumBetween(from, to, protocols.udp, datagram) || 0xffff, 6);
  return ipPacket(from, to, protocols.udp, datagram);
}

/** The first packet of a TCP connection. */
export function synPacket(from: Endpoint, to: Endpoint): Buffer {
  const segment = withPorts(20, from, to);
  // The header has five words, and the flag SYN.
  segment.writeUInt16BE(0x5002, 12);
  segment.writeUInt16BE(1024, 14);
  segment.writeUInt16BE(checksumBetween(from, to, protocols.tcp, segment), 16);
  return ipPacket(from, to, protocols.tcp, segment);
}

function withPorts(sizeBytes: number, from: Endpoint, to: Endpoint): Buffer {
  const header = Buffer.alloc(sizeBytes);
  header.writeUInt16BE(from.port, 0);
  header.writeUInt16BE(to.port, 2);
  return header;
}

function ipPacket(from: Endpoint, to: Endpoint, protocol: number, payload: Buffer): Buffer {
  const [versionAndLength, timeToLive] = [0x45, 64];
  const fields = Buffer.of(versionAndLength, 0, 0, 0, 0, 0, 0, 0, timeToLive, protocol, 0, 0);
  const header = Buffer.concat([fields, addressesOf(from, to)]);
  header.writeUInt16BE(header.length + payload.length, 2);
  header.writeUInt16BE(checksumOf(header), 10);
  return Buffer.concat([header, payload]);
}

function addressesOf(from: Endpoint, to: Endpoint): Buffer {
  return Buffer.concat([writeAddress(from.address), writeAddress(to.address)]);
}

function checksumBetween(from: Endpoint, to: Endpoint, protocol: number, bytes: Buffer): number {
  const fields = Buffer.of(0, protocol, bytes.length >> 8, bytes.length & 0xff);
  return checksumOf(Buffer.concat([addressesOf(from, to), fields, bytes, Buffer.alloc(bytes.length % 2)]));
}

/** @param bytes an even number of them */
function checksumOf(bytes: Buffer): number {
  let sum = 0;
  for (let at = 0; at < bytes.length; at += 2) sum += bytes.readUInt16BE(at);
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >>> 16);
  return 0xffff - sum;
}
