/**
 * Writes a patch: a small file that updates machines from one particular version to a newer version.
 * `runtime/machine/updates/patch-format.ts` defines the format. The same two updates always give an identical
 * patch.
 */

import { createHash } from 'node:crypto';
import { chmod, open, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { constants, zstdCompress } from 'node:zlib';
import { compareVersions } from '../../../runtime/base/version-order.ts';
import { isCopiesPart } from '../../../runtime/machine/updates/copies/copy-format.ts';
import { encryptFrame } from '../../../runtime/machine/updates/encryption.ts';
import { partOf, type UpdateManifest, type UpdatePart } from '../../../runtime/machine/updates/format.ts';
import { buildTree, hashBlockBytes, hashBlocks, saltOf } from '../../../runtime/machine/updates/hash-tree.ts';
import {
  encodePatchStart,
  type PatchDescription,
  type PatchPiece,
  pieceBytes,
} from '../../../runtime/machine/updates/patch-format.ts';
import { inBlocks } from '../../../runtime/machine/updates/slot-writer.ts';
import type { UpdateFile } from '../../../runtime/machine/updates/update-file.ts';
import { BuildError } from '../../base/build-error.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { temporaryDirectory } from '../../base/cache/temporary.ts';
import { concurrency } from '../disk/compress.ts';
import { writeAtomically } from '../disk/write-atomically.ts';
import { pieces } from '../disk/write-disk.ts';
import { OldPart, type OldRange } from './old-part.ts';

const compress = promisify(zstdCompress);
const level = 19;

export interface PatchOptions {
  /** The full update of the version that the machines run. */
  readonly from: UpdateFile;
  /** The full update of the version to install. */
  readonly to: UpdateFile;
  /** The key with which the two updates are encrypted. The patch is encrypted if `to` is. */
  readonly updateKey?: string | undefined;
  readonly output: string;
  /** The old version is unpacked into a temporary directory in this cache. */
  readonly cache: Cache;
}

/**
 * A machine accepts the patch only if it runs the returned version with the returned root hash.
 * @throws `BuildError` `usage` if no machine could install the patch; `UpdateError` `damaged` if an update is
 * damaged
 */
export async function writePatch(options: PatchOptions) {
  const { output, updateKey } = options;
  const [from, to] = [options.from.withKey(updateKey), options.to.withKey(updateKey)];
  requireNewer(from.manifest, to.manifest);
  await using work = await temporaryDirectory(options.cache, 'patching');
  // The old version is decrypted here.
  await chmod(work.directory, 0o700);
  const storedFile = path.join(work.directory, 'pieces');
  const { parts, storedSha256 } = await storePieces(options, storedFile, path.join(work.directory, 'old'));
  const { version: fromVersion, rootHash: fromRootHash } = from.manifest;
  const description = { format: 'trivet-patch-1', fromVersion, fromRootHash, storedSha256, parts } as const;
  const start = encodePatchStart(description, await to.readStart());
  await writeAtomically(output, async (file) => {
    await file.writeFile(start);
    for await (const { piece } of pieces(storedFile)) await file.writeFile(piece);
  });
  return { fromVersion, fromRootHash, sizeBytes: (await stat(output)).size };
}

function requireNewer(from: UpdateManifest, to: UpdateManifest): void {
  const kinds = ['name', 'architecture', 'target'] as const;
  const different = kinds.find((kind) => from[kind] !== to[kind]);
  if (different !== undefined) {
    throw new BuildError(
      'usage',
      `There can be no patch from the ${different} "${from[different]}" to "${to[different]}": choose two versions of the same image.`,
    );
  }
  if (compareVersions(to.version, from.version) > 0) return;
  throw new BuildError(
    'usage',
    `There can be no patch from version ${from.version} to ${to.version}, because machines install only newer versions: exchange the two files, or build the image with a higher version.`,
  );
}

/**
 * Writes the pieces of all parts to one file, and describes them.
 * @param oldFile a temporary file for the parts of the old version
 */
async function storePieces(
  { from, to, updateKey }: PatchOptions,
  storedFile: string,
  oldFile: string,
): Promise<Pick<PatchDescription, 'parts' | 'storedSha256'>> {
  const patchKey = to.manifest.encryptedFor && updateKey;
  const computesTree = await isTreeComputable(to);
  const parts: PatchDescription['parts'] = [];
  const hash = createHash('sha256');
  await using stored = await open(storedFile, 'w');
  for (const part of to.manifest.parts) {
    await writeFile(oldFile, oldContent(from, part));
    await using old = await OldPart.open(oldFile);
    const isHashTree = part.kind === 'verity' && computesTree;
    const content = isHashTree ? firstBlock(to.content(part)) : to.content(part);
    const described: PatchPiece[] = [];
    for await (const { range, compressed } of compressPieces(content, old)) {
      const frame = compressed === null ? Buffer.alloc(0) : encryptFrame(patchKey, compressed);
      described.push({
        storedBytes: frame.length,
        oldOffset: range.offset,
        oldBytes: range.sizeBytes,
      });
      hash.update(frame);
      await stored.writeFile(frame);
    }
    parts.push({ pieces: described, isHashTree });
  }
  return { parts, storedSha256: hash.digest('hex') };
}

interface CompressedPiece {
  readonly range: { readonly offset: number; readonly sizeBytes: number };
  /** Null if the range equals the piece. */
  readonly compressed: Buffer | null;
}

/** Compresses several pieces at the same time, and yields them in their order. */
function compressPieces(content: AsyncIterable<Uint8Array>, old: OldPart): AsyncIterable<CompressedPiece> {
  async function* withRanges() {
    let at = 0;
    for await (const piece of inBlocks(content, pieceBytes)) {
      const range = await old.rangeFor(piece, at);
      // `inBlocks` reuses its buffer.
      yield { ...range, changed: range.bytes.equals(piece) ? null : Buffer.from(piece) };
      at += piece.length;
    }
  }
  return Readable.from(withRanges()).map(
    async ({ offset, bytes, changed }: OldRange & { changed: Buffer | null }) => ({
      range: { offset, sizeBytes: bytes.length },
      compressed: changed && (await compressPiece(changed, bytes)),
    }),
    { concurrency, highWaterMark: 256 },
  );
}

/** Yields the same part of the old version; nothing if that version has no such part. */
async function* oldContent(from: UpdateFile, part: UpdatePart): AsyncGenerator<Uint8Array> {
  // This file differs between machines with the same version.
  if (isCopiesPart(part)) return;
  const old = from.manifest.parts.find((candidate) =>
    part.kind === 'file'
      ? candidate.kind === 'file' && candidate.path === part.path
      : candidate.kind === part.kind,
  );
  if (old !== undefined) yield* from.content(old);
}

/**
 * Whether a machine can compute the hash tree from the root file system, so that the patch can leave the tree
 * out.
 */
async function isTreeComputable(update: UpdateFile): Promise<boolean> {
  const { manifest } = update;
  const verity = await buffer(update.content(partOf(manifest, 'verity')));
  const salt = saltOf(verity);
  if (salt === null) return false;
  const leaves: Buffer[] = [];
  for await (const piece of inBlocks(update.content(partOf(manifest, 'root')), pieceBytes)) {
    leaves.push(hashBlocks(piece, salt));
  }
  return buildTree(Buffer.concat(leaves), salt).equals(verity.subarray(hashBlockBytes));
}

async function* firstBlock(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const block of inBlocks(content, hashBlockBytes)) {
    yield block;
    return;
  }
}

function compressPiece(piece: Buffer, dictionary: Buffer): Promise<Buffer> {
  return compress(piece, {
    params: { [constants.ZSTD_c_compressionLevel]: level },
    // zstd chooses better settings if it knows the size.
    pledgedSrcSize: piece.length,
    dictionary,
  });
}
