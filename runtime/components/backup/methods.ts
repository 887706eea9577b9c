/** The methods that save, restore, copy and move volumes. */
import * as z from 'zod';
import { MethodTable, typed } from '../../admin/methods.ts';
import type { Progress } from '../../admin/protocol.ts';
import {
  type Manifest,
  manifestSchema,
  objectName,
  savedVolumeSchema,
  type WritingImage,
} from '../../cluster/backup/manifest.ts';
import {
  type BackupEvent,
  type ChosenBackup,
  type RestoredClaim,
  uploadRoot,
} from '../../cluster/backup/methods.ts';
import { type FileAnswer, repositorySchema } from '../../cluster/backup/repository.ts';
import type { PlanItem } from '../../cluster/backup/restore-plan.ts';
import type { SavedRelease } from '../../cluster/backup/saved-release.ts';

interface ClaimFacts {
  readonly running: readonly SavedRelease[];
  readonly writers?: readonly WritingImage[];
  readonly exists: boolean;
  readonly saved?: ChosenBackup;
}

interface RestoredNamespace {
  readonly id?: string;
  readonly madeAt: string;
  readonly plan: readonly PlanItem[];
  /** The folders of a file that must be uploaded. */
  readonly folders: readonly string[];
  /** A clause on why it needs `confirm`; null if it does not. */
  readonly unconfirmed: string | null;
  /** The answering node's. */
  readonly protocol?: number;
  readonly notes: readonly string[];
}

export type ClaimChoices = z.infer<ReturnType<typeof claimChoices>>;
export type UploadedFile = z.infer<ReturnType<typeof uploadedFile>>;

const claimName = () =>
  z
    .string()
    .transform((key) => key.split('/'))
    .pipe(z.tuple([objectName, objectName]));
const destination = () =>
  z.object({ storageClass: objectName, node: objectName, disk: objectName }).partial();
const claimChoices = () =>
  destination().extend({
    as: claimName(),
    confirm: z.string(),
    /** Allows erasing the present files if they cannot be kept. */
    eraseFirst: z.boolean().optional(),
  });
export const savedClaim = () => claimChoices().extend({ id: z.string(), claim: z.string() });
/** `addon` stands for the repository of the addon `backup`. */
const namedRepository = () => z.union([z.literal('addon'), repositorySchema]);
const uploadedFile = () =>
  z.object({
    /** The upload that has the state as `state/DIGEST`. */
    stateRoot: uploadRoot(),
    volumesRoot: uploadRoot().optional(),
    digest: z.string().regex(/^[0-9a-f]{64}$/),
    clusterName: z.string().max(256),
    apiKeys: z.base64().nullable(),
    operatorKeys: z.object({ apiKeys: z.base64(), password: z.string() }).optional(),
    madeAt: z.string(),
    manifest: manifestSchema.nullable(),
  });

export const methods = new MethodTable({
  'backup.volumes': { result: typed<Manifest>(), event: typed<BackupEvent>(), role: 'backup' },
  /** The node that has sent `backup.files` validates the answer. */
  'backup.answer': {
    params: () => z.object({ id: z.uuid(), answer: z.custom<FileAnswer>().optional() }),
    role: 'backup',
    audited: ['id'],
    isRepeated: true,
  },
  /** Without `root`, it only checks whether the claim can be restored. */
  'restore.claim': {
    params: () =>
      claimChoices().extend({
        volume: savedVolumeSchema,
        root: z.string().optional(),
        madeAt: z.string().default(''),
      }),
    result: typed<RestoredClaim | null>(),
    event: typed<Progress>(),
    audited: ['node', 'as'],
  },
  'restore.claimFrom': {
    params: () => savedClaim().extend({ repository: repositorySchema }),
    result: typed<RestoredClaim>(),
    event: typed<Progress>(),
    audited: ['node', 'id', 'as'],
  },
  /** With a repository, it also chooses the backup. */
  'restore.claimFacts': {
    params: () =>
      z.object({
        claim: z.string(),
        target: z.object({ namespace: objectName, name: objectName }),
        id: z.string(),
        repository: namedRepository().optional(),
      }),
    result: typed<ClaimFacts>(),
    audited: ['id'],
  },
  'restore.namespace': {
    params: () =>
      z.object({
        namespace: objectName,
        source: z.union([
          z.object({ file: uploadedFile() }),
          z.object({ repository: namedRepository(), id: z.string() }),
        ]),
        confirm: z.string(),
        withoutVolumes: z.boolean(),
        withoutSecrets: z.boolean(),
        withAccess: z.boolean().default(false),
        eraseFirst: z.boolean().default(false),
        /** Whether it only answers, and changes nothing. */
        isPlan: z.boolean(),
      }),
    result: typed<RestoredNamespace>(),
    event: typed<Progress>(),
    audited: ['namespace'],
  },
  /** Lets a restored site use its outside volumes. */
  'volumes.takeOver': { result: typed<{ volumes: readonly string[] }>() },
  'volumes.move': {
    params: () => destination().extend({ claim: claimName() }),
    result: typed<{ notes: readonly string[] }>(),
    event: typed<Progress>(),
    audited: ['node'],
  },
  /** Returns the new claims, as `NAMESPACE/NAME`. */
  'volumes.snapshot': {
    params: () =>
      z.object({
        claim: claimName(),
        name: z
          .string()
          .regex(
            /^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/,
            'must have at most 40 small letters, digits and dashes',
          )
          .optional(),
      }),
    result: typed<{ snapshots: readonly string[]; notes: readonly string[] }>(),
    event: typed<Progress>(),
    audited: ['name'],
  },
  'volumes.revert': {
    params: () => z.object({ snapshot: claimName(), confirm: z.string() }),
    result: typed<{ claims: readonly string[]; notes: readonly string[] }>(),
    event: typed<Progress>(),
  },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
