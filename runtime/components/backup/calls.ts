/** The calls between nodes that save, restore and move volumes. */
import * as z from 'zod';
import { manifestSchema, savedImagesSchema, savedVolumeSchema } from '../../cluster/backup/manifest.ts';
import { fileAnswerSchema, fileRequestSchema, repositorySchema } from '../../cluster/backup/repository.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { CallTable, noResult } from '../runner/call-table.ts';
import { replacementSchema } from './replace/replacement.ts';
import { orderSchema } from './restore/orders.ts';

const namedSchema = z.object({
  metadata: z.object({ namespace: z.string().min(1), name: z.string().min(1) }),
});
/** The API has validated the other fields. */
const claimSchema = z.custom<ApiObject>((claim) => namedSchema.safeParse(claim).success, 'is not a PVC');

const saveJobSchema = z.object({
  /** A repository with a folder is new. */
  repository: repositorySchema,
  /** All in one namespace. */
  claims: z.array(claimSchema).readonly(),
  /** The time that the namespace has left. */
  hookSeconds: z.number(),
});
export type SaveJob = z.infer<typeof saveJobSchema>;

const itemJobSchema = z.object({
  replacement: replacementSchema,
  index: z.int().min(0),
});
export type ItemJob = z.infer<typeof itemJobSchema>;

const readJobSchema = z.object({ replacement: replacementSchema, claims: saveJobSchema.shape.claims });
export type ReadJob = z.infer<typeof readJobSchema>;

const diskRoomSchema = z.object({
  disk: z.string(),
  /** The space for new data, with that of the trash. */
  bytes: z.number(),
  /** Whether new volumes go there by themselves. */
  isUsual: z.boolean(),
});
export type DiskRoom = z.infer<typeof diskRoomSchema>;

const images = z.array(savedImagesSchema);
/** Only stored manifests may lack `images`. */
export const sentManifestSchema = manifestSchema.extend({ images });

export const backupCalls = new CallTable({
  'backup.ping': {
    result: z.looseObject({ isOnTrial: z.boolean() }),
  },
  'backup.files': {
    params: z.object({ root: z.string(), request: fileRequestSchema }),
    result: fileAnswerSchema,
  },
  'backup.save': {
    params: saveJobSchema,
    result: sentManifestSchema.extend({ hookSeconds: z.number() }),
  },
  'backup.images': {
    params: repositorySchema,
    result: z.object({ images: images.exactOptional(), problems: z.array(z.string()).exactOptional() }),
  },
  'backup.fill': { params: orderSchema, result: noResult },
  'replace.disks': { result: z.array(diskRoomSchema).readonly() },
  'replace.volume': {
    params: claimSchema,
    result: z.object({ bytes: z.number(), files: z.number(), disk: z.string(), freeBytes: z.number() }),
  },
  'replace.copy': { params: itemJobSchema, result: savedVolumeSchema },
  'replace.read': { params: readJobSchema, result: z.array(savedVolumeSchema).readonly() },
  'handover.finish': { params: claimSchema, result: noResult },
  'handover.fingerprint': { params: claimSchema, result: z.string() },
  'handover.askDatabase': {
    params: z.object({ claim: claimSchema, question: z.enum(['lastCommit', 'schema']) }),
    result: z.string().nullable(),
  },
  'replace.fill': { params: itemJobSchema, result: noResult },
});
