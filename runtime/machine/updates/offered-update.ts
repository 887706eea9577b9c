/**
 * An update that an operator offers from another machine. The device reads the file over the connection,
 * piece by piece and twice: once to check it, and once to write it. So the device needs no disk space for the
 * file.
 *
 * The operator's program sends an `Offer` in one line. The device then sends `DeviceLine`s. Each `read` is
 * answered by exactly as many bytes of the file as it asks for.
 */

import type { Socket } from 'node:net';
import * as z from 'zod';
import { operatorMethod } from '../../admin/protocol.ts';
import { orNull } from '../../base/or-null.ts';
import { spentBuffers } from '../../base/spent-buffers.ts';
import { signedDocumentSchema } from './source/signed-document.ts';
import { UpdateError } from './update-error.ts';
import type { UpdateSource } from './update-file.ts';

const returnSchema = z.object({
  /**
   * `verify` changes nothing. It is a step of its own, because it is slow and must come before the drain.
   * `discard` gives up a version that is installed, but has not started yet.
   */
  step: z.enum(['verify', 'switch', 'discard']),
  /** The version to leave, so that a late request cannot end another one. */
  from: z.string().max(64),
  /** The features that the cluster has switched on. */
  features: z.array(z.string().max(63)).max(100),
});
export type ReturnRequest = z.infer<typeof returnSchema>;

const offerSchema = z.object({
  /** The name of the file, for messages. */
  name: z.string().max(255),
  sizeBytes: z.int().min(0),
  retry: z.boolean(),
  restart: z.boolean(),
  /** Restart at once, even if that stops the cluster or a volume. */
  force: z.boolean().optional(),
  /** Instead of reading a file, the machine returns to its other slot. */
  back: returnSchema.optional(),
  /** Install the version without arming it (`arm-slot.ts`). */
  isStaged: z.boolean().optional(),
  /** Instead of reading a file, the machine arms or disarms the version in its other slot. */
  arming: z.object({ step: z.enum(['arm', 'disarm']), version: z.string().max(64) }).optional(),
  /** The root documents of the update source that are newer than the root document in the image. */
  roots: z.array(signedDocumentSchema).max(100).optional(),
});
export type Offer = z.infer<typeof offerSchema>;
export type SlotStep = NonNullable<Offer['back' | 'arming']>['step'];

const readSchema = z.object({ offset: z.int().min(0), length: z.int().min(0) });
const deviceLineSchema = z.union([
  z.object({ read: readSchema }),
  z.object({ tell: z.string() }),
  z.object({ end: z.object({ ok: z.boolean(), message: z.string() }) }),
]);
/** `tell`: progress for the user. `end`: the last line, with the result. */
export type DeviceLine = z.infer<typeof deviceLineSchema>;

/** The limit for one line. It must leave room for the longest line: an offer with many root documents. */
const maxLineBytes = 256 * 1024;

/** The device's side of the connection. */
export class OfferedUpdate implements UpdateSource {
  readonly offer: Offer;
  readonly #bytes: ByteReader;
  readonly #socket: Socket;

  private constructor(offer: Offer, bytes: ByteReader, socket: Socket) {
    this.offer = offer;
    this.#bytes = bytes;
    this.#socket = socket;
  }

  /**
   * Reads the offer.
   * @throws `UpdateError` `notAnUpdate`
   */
  static async receive(socket: Socket): Promise<OfferedUpdate> {
    // The restart must follow even if the operator has left. Reads notice a lost connection by themselves.
    socket.on('error', () => {});
    const bytes = new ByteReader(socket);
    for (;;) {
      const line = parseJson(await bytes.line(maxLineBytes));
      // Skip the line in which the agent's relay names the operator.
      if ((line as { readonly method?: unknown } | null)?.method === operatorMethod) continue;
      const offer = offerSchema.safeParse(line);
      if (offer.success) return new OfferedUpdate(offer.data, bytes, socket);
      throw new UpdateError('notAnUpdate', 'The request for this update is not valid.');
    }
  }

  async read(offset: number, length: number): Promise<Buffer> {
    const available = Math.max(0, Math.min(length, this.offer.sizeBytes - offset));
    if (available === 0) return Buffer.alloc(0);
    this.#send({ read: { offset, length: available } });
    return this.#bytes.take(available);
  }

  tell(sentence: string): void {
    this.#send({ tell: sentence });
  }

  /** Sends the result and closes the connection. Resolves when the result was sent. */
  end(ok: boolean, message: string): Promise<void> {
    if (this.#socket.destroyed) return Promise.resolve();
    return new Promise((resolve) => {
      this.#socket.once('close', resolve);
      this.#send({ end: { ok, message } });
      this.#socket.end(() => this.#socket.destroy());
    });
  }

  async close(): Promise<void> {
    // Keep the connection open, because the result is sent after the update was read. `end` closes it.
  }

  #send(line: DeviceLine): void {
    if (this.#socket.writable) this.#socket.write(`${JSON.stringify(line)}\n`);
  }
}

/** The operator's side: answers the device's reads until it sends the result. */
export async function offerUpdate(
  socket: Socket,
  offer: Offer,
  read: (offset: number, length: number) => Promise<Uint8Array>,
  tell: (sentence: string) => void,
): Promise<{ readonly ok: boolean; readonly message: string }> {
  const bytes = new ByteReader(socket);
  const spend = spentBuffers('minor');
  socket.write(`${JSON.stringify(offer)}\n`);
  for (;;) {
    const line = deviceLineSchema.safeParse(parseJson(await bytes.line(maxLineBytes)));
    if (!line.success) throw new UpdateError('device', 'The device does not answer as expected.');
    if ('end' in line.data) return line.data.end;
    if ('tell' in line.data) tell(line.data.tell);
    else {
      const { offset, length } = line.data.read;
      spend(length);
      const piece = await read(offset, length);
      if (piece.length < length) throw new UpdateError('damaged', 'The update file has become shorter.');
      if (!socket.write(piece)) await drained(socket);
    }
  }
}

/** Reads lines and byte strings from a connection. */
class ByteReader {
  readonly #pieces: AsyncIterator<Buffer>;
  readonly #spend = spentBuffers('minor', 2 ** 20);
  #pending: Buffer = Buffer.alloc(0);

  constructor(socket: Socket) {
    this.#pieces = socket.iterator({ destroyOnReturn: false });
  }

  async line(maxBytes: number): Promise<string> {
    for (;;) {
      const end = this.#pending.indexOf(0x0a);
      if (end >= 0) {
        const line = this.#pending.toString('utf8', 0, end);
        this.#pending = this.#pending.subarray(end + 1);
        return line;
      }
      if (this.#pending.length > maxBytes) throw connectionError('the other side does not send a line');
      this.#pending = Buffer.concat([this.#pending, await this.#next()]);
    }
  }

  async take(length: number): Promise<Buffer> {
    const all = Buffer.allocUnsafe(length);
    for (let filled = 0; filled < length;) {
      if (this.#pending.length === 0) this.#pending = await this.#next();
      const count = this.#pending.copy(all, filled);
      this.#pending = this.#pending.subarray(count);
      this.#spend(count);
      filled += count;
    }
    return all;
  }

  async #next(): Promise<Buffer> {
    const next = await this.#pieces.next().catch((error: Error) => {
      throw connectionError(error.message);
    });
    if (next.done) throw connectionError('it was closed');
    return next.value;
  }
}

function connectionError(reason: string): UpdateError {
  return new UpdateError('damaged', `The connection for the update was lost: ${reason}. Try again.`);
}

function drained(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      socket.off('drain', end);
      socket.off('close', end);
      resolve();
    };
    socket.on('drain', end);
    socket.on('close', end);
  });
}

function parseJson(line: string): unknown {
  return orNull(() => JSON.parse(line));
}
