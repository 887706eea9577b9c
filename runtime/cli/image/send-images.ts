/** Sends images to a node. The node says what it lacks, so each new connection continues the last one. */
import { setTimeout } from 'node:timers/promises';
import { zstdCompressSync } from 'node:zlib';
import { type AdminClient, AdminError, type AgentAddress, isAdminError } from '../../admin/client.ts';
import { layerCompressionOf } from '../../base/image-archive/compression.ts';
import { type Content, piecesOf } from '../../base/image-archive/content.ts';
import { megabytes } from '../../cluster/backup/manifest.ts';
import { totalBytes } from '../../components/images/manifest.ts';
import { maxPieceBytes } from '../../components/images/protocol.ts';
import { noLimit, withAgent } from '../backup/connection.ts';
import { CommandError } from '../words/command-error.ts';
import type { ArchiveImage } from './archive-images.ts';

export interface SendOptions {
  readonly force: boolean;
  readonly progress: (text: string) => void;
  readonly warn: (text: string) => void;
}

interface Transfer extends SendOptions {
  /** Before compression. */
  sentBytes: number;
  hasBegun: boolean;
}

/** The command gives up after this many attempts in a row without progress, which take about five minutes. */
const maxAttempts = 25;
/** This many pieces travel at once, so that a long round trip does not leave the line idle. */
const maxPiecesInFlight = 4;

/** Returns the number of bytes that the node lacked. */
export async function sendImages(
  agent: AgentAddress,
  images: readonly ArchiveImage[],
  options: SendOptions,
): Promise<number> {
  const transfer: Transfer = { ...options, sentBytes: 0, hasBegun: false };
  for (let failures = 0; ;) {
    const before = transfer.sentBytes;
    try {
      await withAgent(agent, async (client) => {
        for (const image of images) await sendImage(client, image, transfer);
      });
      return transfer.sentBytes;
    } catch (error) {
      if (!transfer.hasBegun || !isAdminError(error) || !isTemporary(error)) throw error;
      failures = transfer.sentBytes > before ? 1 : failures + 1;
      if (failures > maxAttempts)
        throw new CommandError(`${error.message} Repeat the command to resume the transfer.`);
      options.progress('');
      if (failures === 1) options.warn(`${error.message} Trying to resume.`);
      await setTimeout((failures - 1) * 1000);
    }
  }
}

function isTemporary({ reason }: AdminError): boolean {
  return reason === null || reason === 'unavailable';
}

async function sendImage(client: AdminClient, image: ArchiveImage, transfer: Transfer): Promise<void> {
  const { name, blobs, platforms, manifests } = image;
  const { force, progress } = transfer;
  const missing = await client.request('images.begin', { blobs, platforms, force }, noLimit);
  transfer.hasBegun = true;
  const total = totalBytes(blobs);
  let done = missing.reduce((sum, { size, offset }) => sum - size + offset, total);
  for (const { digest, size, offset } of missing) {
    for await (const bytes of sendPieces(client, digest, image.contentOf(digest), offset)) {
      transfer.sentBytes += bytes;
      done += bytes;
      progress(`${name}: ${megabytes(done)} of ${megabytes(total)}`);
    }
    await client.request('images.commit', { digest, size }, noLimit).catch((error: AdminError) => {
      // A power cut may have damaged the earlier pieces. The node has deleted them now.
      throw error.reason === 'damaged' && offset > 0
        ? interrupted('The node has lost a part of the upload.')
        : error;
    });
  }
  progress(`${name}: storing`);
  await client.request('images.publish', { name, digest: manifests[0]!, force }, noLimit);
}

/** Yields the size of each piece that has arrived. */
async function* sendPieces(client: AdminClient, digest: string, content: Content, from: number) {
  const isPlain = layerCompressionOf(content) === null;
  const send = async (offset: number, piece: Buffer): Promise<number> => {
    const packed = isPlain ? zstdCompressSync(piece) : piece;
    const isZstd = packed.length < piece.length;
    const data = (isZstd ? packed : piece).toString('base64');
    if (
      (await client.request('images.piece', { digest, offset, data, isZstd }, noLimit)) <
      offset + piece.length
    )
      throw interrupted('Another transfer of this image has interfered.');
    return piece.length;
  };
  const inFlight: Promise<number>[] = [];
  let offset = from;
  for await (const piece of piecesOf(content, { from, pieceBytes: maxPieceBytes })) {
    const sent = send(offset, piece);
    // The first failure is reported below, and the later ones have the same cause.
    sent.catch(() => {});
    offset += piece.length;
    if (inFlight.push(sent) === maxPiecesInFlight) yield await inFlight.shift()!;
  }
  for (const sent of inFlight) yield await sent;
}

function interrupted(message: string): AdminError {
  return new AdminError('refused', message, 'unavailable');
}
