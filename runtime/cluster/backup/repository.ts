/** Describes a repository of restic, and the requests for its files if it is not in a bucket. Pure. */
import * as z from 'zod';

export const repositorySchema = z.object({
  /**
   * `s3:URL`, or `NODE:ROOT`. NODE is a member's name or ID. ROOT is the directory of a disk, `relay/ID` for
   * a backup file that is being written, `upload/ID` for one that is being restored, or `transfer/DISK/ID`
   * for a claim that moves.
   */
  address: z.string(),
  /** A repository below the address. */
  folder: z.string().regex(/^\w*$/).default(''),
  /** '' if the repository has none. */
  password: z.string().default(''),
  accessKeyId: z.string().default(''),
  secretAccessKey: z.string().default(''),
  region: z.string().default(''),
  ca: z.string().default(''),
});
export type Repository = z.infer<typeof repositorySchema>;

/** Files travel in pieces of at most this size, so that their size does not affect the memory in use. */
export const maxPieceBytes = 512 * 1024;

const name = z.string().regex(/^\w{1,64}(\/\w{1,64}){0,2}$/);
const offset = z.int().min(0);

export const fileRequestSchema = z.discriminatedUnion('action', [
  /** The pieces come in order, in Base64. The file appears with the last one. */
  z.object({
    action: z.literal('write'),
    name,
    offset,
    data: z.string(),
    isLast: z.boolean(),
    /** Whether the file must leave the space free that pruning needs. */
    keepsReserve: z.boolean().optional(),
  }),
  z.object({ action: z.literal('read'), name, offset, length: z.int().min(0).max(maxPieceBytes) }),
  /** `dropsPartial` removes the files that earlier sessions have left unfinished. */
  z.object({ action: z.literal('list'), name, dropsPartial: z.boolean().optional() }),
  z.object({ action: z.literal('remove'), name }),
]);
export type FileRequest = z.infer<typeof fileRequestSchema>;

export const fileAnswerSchema = z.object({
  /** The size of the whole file that was read. Missing if there is no such file. */
  size: z.number().exactOptional(),
  data: z.string().exactOptional(),
  /** The size of the disk, in the answer to `list`. */
  diskBytes: z.number().exactOptional(),
  files: z
    .array(z.object({ name: z.string(), size: z.number() }))
    .readonly()
    .exactOptional(),
});
export type FileAnswer = z.infer<typeof fileAnswerSchema>;

export type RepositoryFiles = (request: FileRequest) => Promise<FileAnswer>;

export interface StoredClaim {
  readonly key: string;
  readonly uid: string;
  readonly bytes: number;
  /** Whether the claim's files once came from a backup. Its new UID then does not mean a new beginning. */
  readonly wasRestored: boolean;
}

/** A backup in a repository. */
export interface StoredBackup {
  readonly id: string;
  /** Counts the backups of a repository. It gives their order, because clocks may be wrong. */
  readonly number: number;
  readonly madeAt: string;
  readonly clusterId: string;
  readonly isComplete: boolean;
  /** Whether it has lost data since it was made. */
  readonly isDamaged: boolean;
  readonly volumes: number;
  readonly bytes: number;
  /** The snapshot with the datastore and the manifest. */
  readonly snapshot: string;
  /** The other snapshots that belong to it. */
  readonly uses: readonly string[];
  /** Empty if the backup names its claims only in its manifest. */
  readonly claims: readonly StoredClaim[];
}
