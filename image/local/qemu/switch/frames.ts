/**
 * QEMU's format for Ethernet frames in a stream: first the length of a frame, as a big-endian number of four
 * bytes, and then the frame.
 */

/** The size of an Ethernet header (destination, source and type). Shorter frames are invalid. */
export const minFrameBytes = 14;

/** QEMU's own limit (NET_BUFSIZE): 64 KiB for segmentation offload, and room for headers. */
export const maxFrameBytes = 4096 + 65_536;

export const lengthBytes = 4;

/** The stream contains something that cannot be a frame, so the start of the next frame is unknown. */
export class FrameError extends Error {
  override readonly name = 'FrameError';
  readonly code = 'badLength';
}

/** Puts the length before a frame. */
export function encodeFrame(frame: Uint8Array): Buffer {
  const encoded = Buffer.allocUnsafe(lengthBytes + frame.length);
  encoded.writeUInt32BE(frame.length);
  encoded.set(frame, lengthBytes);
  return encoded;
}

/** Finds the frames in a stream that arrives in pieces. Buffers at most one incomplete frame. */
export class FrameReader {
  #pending: Buffer = Buffer.alloc(0);

  /** @returns the frames that are complete now, each with its length prefix. Throws `FrameError`. */
  push(chunk: Buffer): Buffer[] {
    let rest = this.#pending.length === 0 ? chunk : Buffer.concat([this.#pending, chunk]);
    const frames: Buffer[] = [];
    while (rest.length >= lengthBytes) {
      const length = rest.readUInt32BE();
      if (length < minFrameBytes || length > maxFrameBytes) {
        throw new FrameError(
          `a frame cannot have ${length} bytes: the stream does not come from QEMU, or is damaged`,
        );
      }
      const end = lengthBytes + length;
      if (rest.length < end) break;
      frames.push(rest.subarray(0, end));
      rest = rest.subarray(end);
    }
    this.#pending = rest;
    return frames;
  }
}

/** Returns the addresses in an encoded frame, as text for use as keys. */
export function addressesOf(encoded: Buffer): { readonly destination: string; readonly source: string } {
  return {
    destination: encoded.toString('hex', lengthBytes, lengthBytes + 6),
    source: encoded.toString('hex', lengthBytes + 6, lengthBytes + 12),
  };
}

/** Whether this is a broadcast or multicast address, which has the lowest bit of its first byte set. */
export function isGroupAddress(address: string): boolean {
  return (Number.parseInt(address.slice(0, 2), 16) & 1) === 1;
}

const offsets = { etherType: 12, ip: 14, protocol: 23 } as const;
/** From the start of the UDP header. */
const inUdp = { address: 24, card: 36, end: 42 } as const;
const [ipv4, udp, serverPort] = [0x0800, 17, 67];

/** Reads a DHCP server's offer or acknowledgement (RFC 2131, section 2). Null for every other frame. */
export function leaseIn(frame: Buffer): { readonly card: string; readonly address: string } | null {
  if (frame[offsets.protocol] !== udp || frame.readUInt16BE(offsets.etherType) !== ipv4) return null;
  const datagram = frame.subarray(offsets.ip + 4 * (frame[offsets.ip]! & 0x0f));
  if (datagram.length < inUdp.end || datagram.readUInt16BE(0) !== serverPort) return null;
  const address = datagram.subarray(inUdp.address, inUdp.address + 4).join('.');
  return address === '0.0.0.0' ? null : { card: datagram.toString('hex', inUdp.card, inUdp.end), address };
}
