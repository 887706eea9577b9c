/**
 * Reads the first frames of an HTTP/2 connection without TLS, before Node's HTTP/2 server gets the
 * connection. This is needed because Node refuses the `:authority` that clients of etcd 3.4 send on unix
 * sockets (`mend-authority.ts`). These clients send their first call only after they have received SETTINGS.
 * So this module sends an empty SETTINGS frame, and Node sends its own afterwards. (RFC 9113, 3.4, 4.1, 6.5)
 */
import type { Socket } from 'node:net';
import { mendAuthority } from './mend-authority.ts';

const prefaceBytes = 24;
const headerBytes = 9;
const emptySettings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);
const frameType = { headers: 1, settings: 4 } as const;
const flag = { acknowledged: 0x1, padded: 0x8, priority: 0x20 } as const;
/**
 * Longest wait for the client's first call. After that time, Node gets the connection as soon as the client
 * has acknowledged our SETTINGS.
 */
const patienceMilliseconds = 250;

/**
 * Resolves when the connection can be passed on. Never resolves if the client disconnects first. The bytes
 * that were read are pushed back onto the socket with two changes: `:authority` is made valid, and the
 * acknowledgement of our SETTINGS is removed.
 */
export function readFirstFrames(socket: Socket): Promise<void> {
  let seen: Buffer = Buffer.alloc(0);
  socket.write(emptySettings);
  return new Promise((resolve) => {
    let isLate = false;
    const look = (): void => {
      const piece = socket.read() as Buffer | null;
      if (piece !== null) seen = Buffer.concat([seen, piece]);
      const { answered, call } = findFrames(seen);
      // Wait until the client has acknowledged our SETTINGS. That acknowledgement must be removed, or Node
      // would mistake it for the answer to Node's own SETTINGS frame.
      if (answered === null || (call === null && !isLate)) return;
      clearTimeout(timer);
      socket.off('readable', look);
      if (call !== null) mendAuthority(headerBlock(call));
      socket.unshift(Buffer.concat([seen.subarray(0, answered), seen.subarray(answered + headerBytes)]));
      resolve();
    };
    const timer = setTimeout(() => {
      isLate = true;
      look();
    }, patienceMilliseconds);
    socket.once('close', () => clearTimeout(timer));
    socket.on('readable', look);
    look();
  });
}

/**
 * `answered`: offset of the client's acknowledgement of our SETTINGS. `call`: the first HEADERS frame. Each
 * is null if it has not been received yet.
 */
function findFrames(seen: Buffer): { readonly answered: number | null; readonly call: Buffer | null } {
  let answered: number | null = null;
  let call: Buffer | null = null;
  for (let at = prefaceBytes; at + headerBytes <= seen.length;) {
    const end = at + headerBytes + seen.readUIntBE(at, 3);
    const [type, flags] = [seen[at + 3], seen[at + 4] as number];
    if (end > seen.length) break;
    if (type === frameType.settings && (flags & flag.acknowledged) !== 0) answered ??= at;
    if (type === frameType.headers) call ??= seen.subarray(at, end);
    at = end;
  }
  return { answered, call };
}

/** The header block of a frame, without padding and priority. */
function headerBlock(frame: Buffer): Buffer {
  const flags = frame[4] as number;
  const isPadded = (flags & flag.padded) !== 0;
  const start = headerBytes + (isPadded ? 1 : 0) + ((flags & flag.priority) === 0 ? 0 : 5);
  return frame.subarray(start, frame.length - (isPadded ? (frame[headerBytes] ?? 0) : 0));
}
