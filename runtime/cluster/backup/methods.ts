/** The administration methods for backups that need no running component, and the types of all others. */
import * as z from 'zod';
import { MethodTable, typed } from '../../admin/methods.ts';
import type { RecoverAnswer } from '../../admin/protocol.ts';
import type { BackupHeader, OpenBackup } from './backup-file.ts';
import { type Manifest, manifestSchema, type SourceFacts } from './manifest.ts';
import {
  type FileAnswer,
  type FileRequest,
  fileRequestSchema,
  type Repository,
  repositorySchema,
  type StoredBackup,
} from './repository.ts';
import type { NamedRelease } from './saved-release.ts';

export type ChosenBackup = { backup: StoredBackup; manifest: Manifest };
export type RestoreChoices = { confirm: string; replace: boolean; withoutVolumes: boolean };
export type RestoredClaim = {
  state: 'restored' | 'awaitsPod';
  source?: SourceFacts;
  /** Full sentences for the operator. */
  notes?: readonly string[];
};
export interface ClaimStatus {
  readonly claim: string;
  readonly saved: { readonly id: string; readonly madeAt: string; readonly bytes: number } | null;
  /** Why backups do not save it, as a clause. */
  readonly leftOut?: string;
  /** When all data of the backup of `madeAt` had been read back. */
  readonly verified: { readonly at: string; readonly madeAt: string } | null;
}
/** `text` is progress for a person. The client answers a `request` with `backup.answer`. */
export type BackupEvent = { text?: string; id?: string; request?: FileRequest };
/** Where a claim gets its new volume. A missing field means: as before. */
export type Destination = { [Field in 'storageClass' | 'node' | 'disk']?: string | undefined };
/** A file's state and volumes are uploaded first. */
export type NamespaceSource =
  | { repository: Repository | 'addon'; id: string }
  | {
      file: Pick<BackupHeader, 'digest' | 'clusterName' | 'apiKeys' | 'madeAt'> & {
        operatorKeys?: OpenBackup['operatorKeys'];
        stateRoot: string;
        volumesRoot?: string;
        manifest: Manifest | null;
      };
    };

/** The keys that open a backup file by default. */
export interface FileRecipients {
  readonly operators: readonly { readonly name: string; readonly key: string }[];
  /** From the enrolment secret. Only a site without a permanent operator has it. */
  readonly siteKey: string | null;
}

interface OpenedBackup {
  readonly id: number;
  readonly header: BackupHeader;
  /** Counts the claims and loaded images. It is missing without a quorum. */
  readonly claims?: number;
  readonly recipients: FileRecipients;
  readonly protocol?: number;
}

/** The password of a repository seals the keys of the API instead of the enrolment secret. */
const password = () => z.string().min(1);
/** From the backup: the name of the old cluster, and the sealed keys of its API. */
const sealedKeys = () =>
  z.object({
    from: z.string().max(256).default(''),
    apiKeys: z.base64().max(60_000).nullable().default(null),
  });
const ofRepository = () => z.object({ repository: repositorySchema });
export const uploadRoot = () => z.string().regex(/^upload\/[\w-]+$/);

export const upkeepMethods = new MethodTable({
  'backup.open': {
    params: () => z.object({ password: password().optional() }),
    result: typed<OpenedBackup>(),
    // With a password of their own, the operator could open the keys that sign tokens.
    role: ({ password }) => (password === undefined ? 'backup' : 'full'),
  },
  'backup.piece': {
    params: () => z.object({ id: z.int(), offset: z.int().min(0) }),
    result: typed<{ data: string }>(),
    role: 'backup',
    audited: ['id'],
    isRepeated: true,
  },
  'backup.close': {
    params: () => z.object({ id: z.int() }),
    result: typed<null>(),
    role: 'backup',
    audited: ['id'],
  },
  'restore.begin': {
    params: () =>
      sealedKeys().extend({
        password: password().optional(),
        sizeBytes: z.int().min(1),
        digest: z.string().regex(/^[0-9a-f]{64}$/),
        /** The name of the new cluster. */
        confirm: z.string(),
        /** Whether to restore without the Secrets if the keys cannot be decrypted. */
        withoutSecrets: z.boolean().default(false),
        /** Whether a cluster of only this machine is given up. */
        replace: z.boolean().default(false),
      }),
  },
  'restore.piece': {
    params: () => z.object({ data: z.base64() }),
    result: typed<{ written: number }>(),
    isRepeated: true,
  },
  'restore.finish': {
    // An address that begins with a colon is on this machine.
    params: () =>
      z.object({ volumes: z.object({ manifest: manifestSchema, repository: repositorySchema }).optional() }),
    result: typed<{ clusterName: string }>(),
  },
  /** Seals the keys for the Secrets of a backup file with a password. Null if the node has none. */
  'restore.secretKeys': {
    params: () => sealedKeys().extend({ password: password() }),
    result: typed<{ sealed: string | null }>(),
  },
  /** Returns the `siteKey` of the cluster with this name, or null without its enrolment secret. */
  'restore.siteKey': {
    params: () => sealedKeys().pick({ from: true }),
    result: typed<{ siteKey: string | null }>(),
  },
  recover: { params: () => z.object({ confirm: z.string().optional() }), result: typed<RecoverAnswer>() },
});

/** These also work on a blank machine. */
export const blankMethods = new MethodTable({
  'restore.keys': { params: ofRepository, result: typed<readonly string[]>() },
  'restore.list': { params: ofRepository, result: typed<readonly StoredBackup[]>() },
  'restore.siteFacts': {
    params: () => ofRepository().partial().extend({ id: z.string() }),
    result: typed<{ offered: NamedRelease | null; saved?: ChosenBackup }>(),
    audited: ['id'],
  },
  'restore.site': {
    params: () =>
      ofRepository().extend({
        id: z.string(),
        confirm: z.string(),
        replace: z.boolean(),
        withoutVolumes: z.boolean(),
      }),
    result: typed<ChosenBackup>(),
    audited: ['id'],
  },
  'restore.openUpload': {
    params: () => z.object({ sizeBytes: z.int().min(0) }),
    result: typed<{ root: string }>(),
  },
  'restore.upload': {
    params: () => z.object({ root: uploadRoot(), request: fileRequestSchema }),
    result: typed<FileAnswer>(),
    isRepeated: true,
  },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof upkeepMethods>, MethodsOf<typeof blankMethods> {}
}
