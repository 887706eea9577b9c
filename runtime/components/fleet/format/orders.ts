/** The files that operators sign for one site, and the support bundle with which a site answers. */
import * as z from 'zod';
import { readerSchema } from './keys.ts';
import { timeSchema } from './report.ts';

export const configurationSchema = z.object({
  /** A site accepts only a higher revision than the one that it has. */
  revision: z.int(),
  labels: z.record(z.string(), z.string()),
  readers: z.array(readerSchema),
  /** As the cluster stores them: by the full name of a field, or by `addons.NAME`. */
  settings: z.record(z.string(), z.unknown()),
  /** A `List` as JSON. */
  manifests: z.string(),
});
export type Configuration = z.infer<typeof configurationSchema>;

export const actions = ['support-bundle', 'restart', 'update', 'rollback'] as const;

export const requestSchema = z.object({
  /** A machine runs only a request with a higher number than its last one. */
  number: z.int(),
  /** One of `actions`, or an action of a later version. */
  action: z.string(),
  /** The IDs keep a restored cluster, a twin and a replaced machine from running the request again. */
  clusterId: z.string(),
  machineId: z.string(),
  expiresAt: timeSchema,
  /** The sender's name for the log. */
  operator: z.string(),
  /** Restart even if the cluster loses its quorum, or roll back even if a Job has run. */
  force: z.boolean(),
  /** The key for which a support bundle is encrypted. */
  reader: readerSchema,
});
export type SiteRequest = z.infer<typeof requestSchema>;

/** `archive` is a compressed tar file in Base64. */
export const bundleSchema = z.object({ number: z.int(), time: timeSchema, archive: z.string() });
