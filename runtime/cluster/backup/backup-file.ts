/**
 * The format of a backup file. The first line names the format. The second line is the header in JSON,
 * followed by the header's digest. Then comes the datastore's state. The header has the size and the digest
 * of this state. In format 2, the volumes follow (`volume-archive.ts`). `age.ts` encrypts all of this.
 */

import { createHash } from 'node:crypto';
import path from 'node:path';
import * as z from 'zod';
import { syncDirectorySoon } from '../../base/files/durable.ts';
import { open, rename, rm } from '../../base/host/async-files.ts';
import { existsSync } from '../../base/host/files.ts';
import { messageOf } from '../../base/message-of.ts';
import { type AgeKeys, decrypting, encrypting, type ReadingKeys } from './age.ts';
import type { ByteSource } from './byte-file.ts';
import { plainBytes } from './byte-file.ts';
import type { Manifest } from './manifest.ts';
import { openAsOperator } from './operator-copies.ts';
import type { RepositoryFiles } from './repository.ts';
import { savedReleaseSchema } from './saved-release.ts';
import { type Archive, ArchiveWriter, openArchive } from './volume-archive.ts';

const magic = 'trivet backup ';
const formats = { state: '1', withVolumes: '2' };
/**
 * The maximum length of the first two lines together. The header grows over time, because it includes the old
 * keys of the Kubernetes API: each rotation of the keys adds about 2.6 KB.
 */
const maxHeadBytes = 1024 * 1024;
const pieceBytes = 256 * 1024;

const headerSchema = z.object({
  clusterName: z.string(),
  clusterId: z.string(),
  /** The name of the node that wrote the backup. */
  node: z.string(),
  version: z.string(),
  /** The index of the last log entry in the state. */
  index: z.int().min(0),
  revision: z.int().min(0),
  /** False if the backup was made without a quorum. Then the newest writes may be missing. */
  quorum: z.boolean(),
  sizeBytes: z.int().min(1),
  /** SHA-256 of the state's bytes, as hexadecimal digits. */
  digest: z.string().regex(/^[0-9a-f]{64}$/),
  /**
   * The sealed keys of the Kubernetes API (`runtime/cluster/keys/backup-keys.ts`); null if the node did not
   * know them.
   */
  apiKeys: z.base64().nullable().default(null),
  /** The same keys, sealed with a password, of which each permanent operator has a copy. Since 0.6.0. */
  operatorKeys: z.object({ apiKeys: z.base64(), copies: z.array(z.string()) }).optional(),
  /** When the backup was made, according to the node's clock. That clock may be wrong. */
  madeAt: z.string(),
  /** The releases that the state has applied. A file may lack the list. */
  releases: z.array(savedReleaseSchema).optional(),
});
export type BackupHeader = z.infer<typeof headerSchema>;

export type BackupErrorCode = 'exists' | 'noBackup' | 'version' | 'damaged' | 'io';

/** A backup cannot be written or used. The message tells the operator why. */
export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly code: BackupErrorCode;

  constructor(code: BackupErrorCode, message: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
  }
}

export interface WriteOptions {
  readonly overwrite: boolean;
  readonly encryptFor?: AgeKeys | null;
  readonly onProgress?: (doneBytes: number) => void;
  /** Without it, the file has the format that all versions read. */
  readonly addVolumes?: ((files: RepositoryFiles) => Promise<Manifest>) | undefined;
}

/**
 * Writes a backup. `read` returns the state piece by piece. The file appears under its name only when it is
 * complete, has the right digest, and is synced to the disk. Until then, an existing file stays unchanged.
 */
export async function writeBackup(
  file: string,
  header: BackupHeader,
  read: (offset: number) => Promise<Uint8Array>,
  options: WriteOptions,
): Promise<Manifest | null> {
  if (!options.overwrite && existsSync(file))
    throw new BackupError('exists', `${file} exists already: choose another name, or use --force.`);
  const partial = `${file}.part`;
  const handle = await orSay(file, open(partial, 'w+', 0o600));
  try {
    const plain = plainBytes(handle);
    const content = options.encryptFor ? await orSay(file, encrypting(plain, options.encryptFor)) : plain;
    const line = JSON.stringify(headerSchema.parse(header));
    const format = options.addVolumes ? formats.withVolumes : formats.state;
    const head = `${magic}${format}\n${line} ${digestOf(line)}\n`;
    if (Buffer.byteLength(head) > maxHeadBytes)
      throw new BackupError(
        'io',
        `The header of a backup has at most ${maxHeadBytes} bytes: nothing was written.`,
      );
    await orSay(file, content.append(Buffer.from(head)));
    const hash = createHash('sha256');
    for (let offset = 0; offset < header.sizeBytes;) {
      const piece = await read(offset);
      if (piece.length === 0) break;
      hash.update(piece);
      await orSay(file, content.append(piece));
      offset += piece.length;
      options.onProgress?.(offset);
    }
    if (hash.digest('hex') !== header.digest)
      throw new BackupError(
        'damaged',
        'The backup was damaged during the transfer: nothing was written. Try again.',
      );
    const archive = new ArchiveWriter(content, Buffer.byteLength(head) + header.sizeBytes);
    const manifest = (await options.addVolumes?.((request) => orSay(file, archive.files(request)))) ?? null;
    if (manifest !== null) await orSay(file, archive.finish(manifest));
    await orSay(file, content.finish());
    await handle.close();
    await orSay(file, rename(partial, file));
    await syncDirectorySoon(path.dirname(file));
    return manifest;
  } catch (error) {
    await handle.close().catch(() => {});
    await rm(partial, { force: true });
    throw error;
  }
}

export interface OpenBackup {
  readonly header: BackupHeader;
  /** The keys of the API, if one of the operators' keys that were given opens their password. */
  readonly operatorKeys: { readonly apiKeys: string; readonly password: string } | undefined;
  /** Null if the file has only the datastore. */
  readonly archive: Archive | null;
  /** Returns the next bytes of the state from `offset` on; empty at the end. */
  read(offset: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

/** Opens a backup and verifies all of it. Throws a `BackupError` if the file cannot be used. */
export async function openBackup(file: string, keys: ReadingKeys | null = null): Promise<OpenBackup> {
  const handle = await orSay(file, open(file, 'r'));
  try {
    const content = await orSay(file, decrypting(plainBytes(handle), keys));
    const { header, start, hasVolumes } = await readHead(file, content);
    const end = hasVolumes ? start + header.sizeBytes : Number.POSITIVE_INFINITY;
    const read = (offset: number) =>
      content.readAt(start + offset, Math.min(pieceBytes, end - start - offset));
    await checkBytes(file, header, read);
    const archive = hasVolumes ? await orSay(file, openArchive(content, end)) : null;
    if (hasVolumes && archive === null)
      throw new BackupError(
        'damaged',
        `${file} is damaged or cut off: the checksum of its volumes is wrong. Use another copy.`,
      );
    return {
      header,
      operatorKeys: openOperatorKeys(header, keys?.operators ?? []),
      archive,
      read,
      close: () => handle.close(),
    };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

export function openOperatorKeys(
  { operatorKeys }: BackupHeader,
  privateKeys: readonly string[],
): OpenBackup['operatorKeys'] {
  const password = privateKeys.map((key) => openAsOperator(operatorKeys?.copies ?? [], key)).find(Boolean);
  return operatorKeys && password ? { apiKeys: operatorKeys.apiKeys, password } : undefined;
}

async function readHead(file: string, content: ByteSource) {
  const head = await orSay(file, content.readAt(0, maxHeadBytes));
  const firstEnd = head.indexOf('\n');
  const first = head.toString('utf8', 0, Math.max(0, firstEnd));
  if (!first.startsWith(magic))
    throw new BackupError('noBackup', `${file} is not a backup from trivet backup.`);
  const version = first.slice(magic.length);
  if (!Object.values(formats).includes(version)) {
    const text = `${file} has format ${version}, but this program reads the formats 1 and 2: use the version of Trivet that made the backup.`;
    throw new BackupError('version', text);
  }
  const secondEnd = head.indexOf('\n', firstEnd + 1);
  const header = parseHeader(head.toString('utf8', firstEnd + 1, Math.max(firstEnd + 1, secondEnd)));
  if (header === null || secondEnd < 0)
    throw new BackupError('damaged', `${file} is damaged: its header is unreadable. Use another copy.`);
  return { header, start: secondEnd + 1, hasVolumes: version === formats.withVolumes };
}

function parseHeader(line: string): BackupHeader | null {
  const end = line.lastIndexOf(' ');
  const json = line.slice(0, end);
  if (line.slice(end + 1) !== digestOf(json)) return null;
  try {
    return headerSchema.parse(JSON.parse(json));
  } catch {
    return null;
  }
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

async function checkBytes(file: string, header: BackupHeader, read: OpenBackup['read']): Promise<void> {
  const hash = createHash('sha256');
  let offset = 0;
  for (;;) {
    const piece = await orSay(file, read(offset));
    if (piece.length === 0) break;
    hash.update(piece);
    offset += piece.length;
  }
  if (offset !== header.sizeBytes)
    throw new BackupError(
      'damaged',
      `${file} is incomplete: it has ${offset} of ${header.sizeBytes} bytes. Use another copy.`,
    );
  if (hash.digest('hex') !== header.digest)
    throw new BackupError('damaged', `${file} is damaged: its checksum is wrong. Use another copy.`);
}

async function orSay<Result>(file: string, work: Promise<Result>): Promise<Result> {
  try {
    return await work;
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    const reason = isMissing ? 'there is no such file or directory' : messageOf(error);
    throw new BackupError('io', `${file}: ${reason}.`, error);
  }
}
