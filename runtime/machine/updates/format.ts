/**
 * The format of the update file, for its writer (`image/builder/updates/`) and its reader: a head of fixed
 * size, the manifest, then the parts in the manifest's order. The README.md in this folder describes it in
 * words. Pure.
 */
import * as z from 'zod';
import { keyFingerprintSchema } from './encryption.ts';
import { UpdateError } from './update-error.ts';

/** Offsets and sizes in bytes; numbers are little endian. */
const head = {
  magic: { offset: 0, size: 8 },
  manifestBytes: { offset: 8, size: 4 },
  reserved: { offset: 12, size: 4 },
  /** An Ed25519 signature over the bytes of the manifest. */
  signature: { offset: 16, size: 64 },
} as const;
export const headBytes = 80;
const magic = Buffer.from('TRIVETUP', 'latin1');
const maxManifestBytes = 1024 * 1024;

/** The type and the name of a partition that holds an update file. */
export const updatePartitionType = '7a1b3c52-0c0e-4b3f-9d1a-54524956a001';
export const updatePartitionName = 'trivet-update';

/**
 * A part is stored in zstd frames of at most this much content. Reading frame by frame bounds the reader's
 * memory. (Node's zstd stream is not used: if a frame ends in the middle of a chunk, the stream loses the
 * rest of the chunk.)
 */
export const frameBytes = 4 * 1024 * 1024;
/**
 * The size limit for a stored frame. It is above `frameBytes`, because incompressible content grows a little.
 */
const maxFrameBytes = frameBytes + 64 * 1024;

const digest = z.string().regex(/^[0-9a-f]{64}$/, 'must be a SHA-256 in lower-case hexadecimal');
const size = z
  .int()
  .min(0)
  .max(2 ** 40);
/** A path below the slot's directory on the boot partition. Lower case only, because FAT ignores case. */
const bootPath = z
  .string()
  .regex(
    /^[a-z0-9_][a-z0-9._+-]{0,63}(\/[a-z0-9_][a-z0-9._+-]{0,63}){0,3}$/,
    'must be a relative path of 1 to 4 names: each has 1 to 64 lower-case letters, digits or ._+-, and does not begin with . + or -',
  );

const common = {
  /** Size of the unpacked content. */
  sizeBytes: size,
  sha256: digest,
  /** The stored form: the sizes of the part's frames, and one digest over all of them. */
  frames: z.array(z.int().min(1).max(maxFrameBytes)),
  storedSha256: digest,
};
const partSchema = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.enum(['root', 'verity', 'kernel']), ...common }),
  z.strictObject({ kind: z.literal('file'), path: bootPath, ...common }),
]);

const word = z
  .string()
  .regex(
    /^[0-9A-Za-z][0-9A-Za-z._~-]{0,63}$/,
    'must have 1 to 64 letters, digits or ._~-, and begin with a letter or digit',
  );

const manifestSchema = z
  .strictObject({
    /**
     * Names the type of the signed document, so that no other document signed with the same key can pass for
     * a manifest.
     */
    format: z.literal('trivet-update-1'),
    name: word,
    version: word,
    architecture: word,
    target: word,
    /** The root hash for dm-verity, in lower-case hexadecimal. */
    rootHash: digest,
    /** The fingerprint of the update key with which each frame is encrypted. Left out in a plain update. */
    encryptedFor: keyFingerprintSchema.optional(),
    parts: z.array(partSchema).max(1000),
  })
  .refine(
    ({ parts }) =>
      ['root', 'verity', 'kernel'].every((kind) => parts.filter((p) => p.kind === kind).length === 1),
    'parts must have one root, one verity and one kernel',
  )
  .refine(({ parts }) => {
    const paths = parts.flatMap((part) => (part.kind === 'file' ? [part.path] : []));
    return new Set(paths).size === paths.length;
  }, 'parts must not name a file twice');

export type UpdatePart = z.infer<typeof partSchema>;
export type UpdateManifest = z.infer<typeof manifestSchema>;

/** The manifest's bytes. The order of the fields is fixed, so that equal manifests have equal bytes. */
export function encodeManifest(manifest: UpdateManifest): Uint8Array {
  return Buffer.from(`${JSON.stringify(manifestSchema.parse(manifest))}\n`, 'utf8');
}

/** @param signature the signature of `manifest`, 64 bytes. */
export function encodeHead(manifest: Uint8Array, signature: Uint8Array): Uint8Array {
  if (signature.length !== head.signature.size) {
    throw new RangeError(`an Ed25519 signature must have 64 bytes, not ${signature.length}`);
  }
  if (manifest.length > maxManifestBytes) throw new RangeError('the manifest is too long');
  const bytes = Buffer.alloc(headBytes);
  magic.copy(bytes, head.magic.offset);
  bytes.writeUInt32LE(manifest.length, head.manifestBytes.offset);
  bytes.set(signature, head.signature.offset);
  return bytes;
}

/** Whether the first bytes of a file are those of a full update. */
export function isUpdate(start: Uint8Array): boolean {
  return magic.equals(start.subarray(0, magic.length));
}

/** @throws `UpdateError` `notAnUpdate`. */
export function decodeHead(bytes: Uint8Array) {
  const buffer = Buffer.from(bytes);
  if (buffer.length < headBytes || !isUpdate(buffer)) {
    throw new UpdateError(
      'notAnUpdate',
      'It is not a Trivet update file: its first 80 bytes are wrong or missing.',
    );
  }
  const manifestBytes = buffer.readUInt32LE(head.manifestBytes.offset);
  if (manifestBytes > maxManifestBytes || buffer.readUInt32LE(head.reserved.offset) !== 0) {
    throw new UpdateError('notAnUpdate', 'This version does not know the format of the update file.');
  }
  const { offset, size: length } = head.signature;
  return { manifestBytes, signature: buffer.subarray(offset, offset + length) };
}

/**
 * Reads the manifest. On a machine, this function is called only with bytes whose signature was checked.
 * @throws `UpdateError` `notAnUpdate`.
 */
export function decodeManifest(bytes: Uint8Array): UpdateManifest {
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(bytes).toString('utf8'));
  } catch (cause) {
    throw new UpdateError('notAnUpdate', "The update's manifest is not JSON.", { cause });
  }
  const checked = manifestSchema.safeParse(value);
  if (checked.success) return checked.data;
  const problems = checked.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`);
  throw new UpdateError(
    'notAnUpdate',
    `This version does not know the form of the update's manifest: ${problems.join('; ')}`,
  );
}

/** How many bytes the part takes in the file. */
export function storedBytes(part: UpdatePart): number {
  return part.frames.reduce((sum, bytes) => sum + bytes, 0);
}

/** The only part of that kind; the schema ensures that there is exactly one. */
export function partOf(manifest: UpdateManifest, kind: 'root' | 'verity' | 'kernel'): UpdatePart {
  return manifest.parts.find((part) => part.kind === kind)!;
}
