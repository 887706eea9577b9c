/**
 * Reads a patch: reconstructs the parts of the new version from the running version and the pieces in the
 * patch. Every part must match its digest in the signed manifest, as with a full update.
 */

import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { zstdDecompress } from 'node:zlib';
import { spentBuffers } from '../../base/spent-buffers.ts';
import { requireOldVersion } from './decide.ts';
import { type DecryptFrame, frameDecrypter } from './encryption.ts';
import { partOf, type UpdateManifest, type UpdatePart } from './format.ts';
import { buildTree, hashBlocks, saltOf } from './hash-tree.ts';
import {
  damagedPatch,
  decodeDescription,
  decodePatchHead,
  type PatchDescription,
  type PatchPiece,
  patchHeadBytes,
  pieceBytes,
} from './patch-format.ts';
import type { RunningVersion } from './running-version.ts';
import { UpdateError } from './update-error.ts';
import type { UpdateSource } from './update-file.ts';

const unpack = promisify(zstdDecompress);

/** The beginning of a patch. */
export interface PatchStart {
  readonly description: PatchDescription;
  /** The beginning of the full update: enough to open it, but without its parts. */
  readonly update: UpdateSource;
  /** The offset of the first stored piece. */
  readonly piecesOffset: number;
}

/** @throws `UpdateError` `damaged` or `notAnUpdate` */
export async function readPatchStart(source: UpdateSource): Promise<PatchStart> {
  const head = decodePatchHead(await source.read(0, patchHeadBytes));
  const { descriptionBytes, updateStartBytes } = head;
  const bytes = await source.read(patchHeadBytes, descriptionBytes + updateStartBytes);
  const updateStart = bytes.subarray(descriptionBytes);
  return {
    description: decodeDescription(head, bytes),
    update: {
      read: async (offset, length) => updateStart.subarray(offset, offset + length),
      close: () => source.close(),
    },
    piecesOffset: patchHeadBytes + bytes.length,
  };
}

/** @throws `UpdateError` `damaged` if the stored pieces do not match the digest in the patch's description */
export async function checkPieces(
  source: UpdateSource,
  { description, piecesOffset }: PatchStart,
): Promise<void> {
  const hash = createHash('sha256');
  let offset = piecesOffset;
  for (const { storedBytes } of description.parts.flatMap(({ pieces }) => pieces)) {
    hash.update(await source.read(offset, storedBytes));
    offset += storedBytes;
  }
  if (hash.digest('hex') !== description.storedSha256) throw damagedPatch();
}

interface PlacedPiece extends PatchPiece {
  /** The offset of the stored piece in the patch. */
  readonly offset: number;
}

interface PartRecipe {
  readonly pieces: readonly PlacedPiece[];
  readonly isHashTree: boolean;
}

export class PatchFile {
  readonly manifest: UpdateManifest;
  readonly #source: UpdateSource;
  readonly #start: PatchStart;
  readonly #running: RunningVersion;
  readonly #decrypt: DecryptFrame;
  readonly #recipes: ReadonlyMap<UpdatePart, PartRecipe>;
  /** Caches the hash tree. Null until it was computed. */
  #tree: Buffer | null = null;

  /**
   * @param manifest the manifest in `start`, after its signature was checked
   * @throws `UpdateError` `damaged` or `otherKey`
   */
  constructor(source: UpdateSource, start: PatchStart, manifest: UpdateManifest, running: RunningVersion) {
    const { description } = start;
    const { parts } = description;
    if (parts.length !== manifest.parts.length) throw damagedPatch();
    // Only the verity part may be a hash tree. The tree is computed from the root, so a root that is marked
    // as a hash tree would depend on itself.
    if (parts.some(({ isHashTree }, index) => isHashTree && manifest.parts[index]?.kind !== 'verity')) {
      throw damagedPatch();
    }
    this.manifest = manifest;
    this.#source = source;
    this.#start = start;
    this.#running = running;
    this.#decrypt = frameDecrypter(manifest.encryptedFor, running.updateKey);
    let next = start.piecesOffset;
    this.#recipes = new Map(
      parts.map(({ pieces, isHashTree }, index) => {
        const placed = pieces.map((piece) => {
          const offset = next;
          next += piece.storedBytes;
          return { ...piece, offset };
        });
        return [manifest.parts[index]!, { pieces: placed, isHashTree }];
      }),
    );
  }

  /**
   * Reconstructs the whole new version once, without writing it, and compares it with the signed digests.
   * @throws `UpdateError` `otherBase` if this machine needs the full update file; `damaged`
   */
  async checkWhole(): Promise<void> {
    requireOldVersion(this.#start.description, this.manifest, this.#running);
    const computesTree = this.#start.description.parts.some(({ isHashTree }) => isHashTree);
    try {
      for (const part of this.manifest.parts) {
        // The hash tree is computed from the root. So if the tree matches its digest, the root is correct
        // too.
        if (part.kind === 'root' && computesTree) continue;
        for await (const _piece of this.content(part));
      }
    } catch (error) {
      if (!(error instanceof UpdateError) || error.code !== 'otherBase') throw error;
      await checkPieces(this.#source, this.#start);
      throw error;
    }
  }

  /**
   * Yields the part's content. The digest is checked only after the last piece, so the caller may receive
   * wrong content before the error is thrown.
   * @throws `UpdateError` `otherBase` or `damaged`
   */
  async *content(part: UpdatePart): AsyncGenerator<Uint8Array> {
    const hash = createHash('sha256');
    for await (const piece of this.#makePart(part)) {
      hash.update(piece);
      yield piece;
    }
    if (hash.digest('hex') !== part.sha256) throw this.#wrongContent();
  }

  async close(): Promise<void> {
    await this.#source.close();
  }

  /** Yields the part's content. Checks its size against the signed manifest, but not its digest. */
  async *#makePart(part: UpdatePart): AsyncGenerator<Uint8Array> {
    const { pieces, isHashTree } = this.#recipes.get(part)!;
    let size = 0;
    let last: Uint8Array = new Uint8Array();
    const spend = spentBuffers('major', 2 * pieceBytes);
    for (const piece of pieces) {
      spend(pieceBytes);
      last = await this.#makePiece(part, piece);
      size += last.length;
      if (size > part.sizeBytes) throw this.#wrongContent();
      yield last;
    }
    if (isHashTree) {
      this.#tree ??= await this.#computeTree(last);
      size += this.#tree.length;
      yield this.#tree;
    }
    if (size !== part.sizeBytes) throw this.#wrongContent();
  }

  async #makePiece(part: UpdatePart, piece: PlacedPiece): Promise<Uint8Array> {
    const { oldOffset, oldBytes, storedBytes } = piece;
    // The range is empty if the old version lacks this part, as with a new device tree.
    const old = oldBytes === 0 ? Buffer.alloc(0) : await this.#readOld(part, oldOffset, oldBytes);
    if (storedBytes === 0) return old;
    const stored = await this.#readStored(piece);
    // A `chunkSize` that holds the whole piece avoids a second copy of the content.
    const options = { dictionary: old, maxOutputLength: pieceBytes, chunkSize: pieceBytes + 1 };
    return unpack(stored, options).catch((cause: unknown) => {
      throw this.#wrongContent(cause);
    });
  }

  async #readOld(part: UpdatePart, offset: number, length: number): Promise<Buffer> {
    const bytes = await this.#running.readPart(part, offset, length).catch((cause: unknown) => {
      throw this.#wrongContent(cause);
    });
    if (bytes.length < length) throw this.#wrongContent();
    return bytes;
  }

  async #readStored({ offset, storedBytes }: PlacedPiece): Promise<Buffer> {
    const bytes = await this.#source.read(offset, storedBytes);
    if (bytes.length < storedBytes) throw damagedPatch();
    try {
      return this.#decrypt(bytes);
    } catch (cause) {
      throw damagedPatch(cause);
    }
  }

  async #computeTree(superblock: Uint8Array): Promise<Buffer> {
    const salt = saltOf(superblock);
    if (salt === null) throw this.#wrongContent();
    const leaves: Buffer[] = [];
    for await (const piece of this.#makePart(partOf(this.manifest, 'root'))) {
      leaves.push(hashBlocks(piece, salt));
    }
    return buildTree(Buffer.concat(leaves), salt);
  }

  #wrongContent(cause?: unknown): UpdateError {
    const { version } = this.manifest;
    return new UpdateError(
      'otherBase',
      `This patch cannot make version ${version} from the running version ${this.#running.version}, because the data of the running version is not as expected. Install the full update file of version ${version}.`,
      { cause },
    );
  }
}
