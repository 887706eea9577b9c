/** The files that operators sign for one site, and the support bundle with which a site answers. */

import * as z from 'zod';
import { fleetImageSchema } from './images.ts';
import { readerSchema } from './keys.ts';
import { outcomeSchema, timeSchema } from './report.ts';
import { parametersSchema } from './requests.ts';

export const configurationSchema = z.object({
  /** A site accepts only a higher revision than the one that it has. */
  revision: z.int(),
  labels: z.record(z.string(), z.string()),
  readers: z.array(readerSchema),
  /** As the cluster stores them: by the full name of a field, or by `addons.NAME`. */
  settings: z.record(z.string(), z.unknown()),
  /** A `List` as JSON. */
  manifests: z.string(),
  /** The images in the bucket that the manifests name. */
  images: z.array(fleetImageSchema).optional(),
  /** The run of `trivet fleet apply` that has made the content. */
  source: z
    .object({
      revision: z.int(),
      author: z.string().optional(),
      /** Only if the files were exactly those of this commit. */
      commit: z
        .string()
        .regex(/^[0-9a-f]{40,64}$/)
        .optional(),
      /** The site's first signing key, which rotations do not change. */
      siteKey: z.string().optional(),
      /** The last revision that was published with `--force`, which runs the Jobs again. */
      forced: z.int().optional(),
      /** The last revision that was published with `--now`. A release up to it waits for no window. */
      urgent: z.int().optional(),
      /** The first revision of a rollout that was still holding sites back. */
      rollout: z.int().optional(),
    })
    .optional(),
});
export type Configuration = z.infer<typeof configurationSchema>;

/** Names a revision's manifests in inventories, trials and reports. */
export function originOf(revision: number): string {
  return `fleet revision ${revision}`;
}

export const requestSchema = z.object({
  /** A machine runs only a request with a higher number than its last one. */
  number: z.int(),
  /** See `../requests/run-action.ts`. It may be an action of a later version. */
  action: z.string(),
  /** The IDs keep a restored cluster, a twin and a replaced machine from running the request again. */
  clusterId: z.string(),
  machineId: z.string(),
  expiresAt: timeSchema,
  /** The sender's name for the log. */
  operator: z.string(),
  /** Restart even if the cluster loses its quorum, or roll back even if a Job has run. */
  force: z.boolean(),
  /** The key for which the answer is encrypted. */
  reader: readerSchema,
  /** Tells apart the requests of two people who have chosen the same number. */
  id: z.string().max(32).optional(),
  parameters: parametersSchema.optional(),
  /** Whether the sender waits for an answer. Otherwise, only the report has the outcome. */
  isAwaited: z.boolean().optional(),
  /** How long the site should poll quickly. */
  stayMinutes: z.number().optional(),
  /** For `restore`: the password of the backups. It is no parameter, because those are logged. */
  password: z.string().optional(),
  /** The number of an open request that the sender has replaced on purpose. */
  replaces: z.int().optional(),
});
export type SiteRequest = z.infer<typeof requestSchema>;

/** The answer to a request. A stored support bundle may have only the first three fields. */
export const bundleSchema = z.object({
  number: z.int(),
  time: timeSchema,
  /** A compressed tar file in Base64, or ''. */
  archive: z.string(),
  id: z.string().optional(),
  state: outcomeSchema.shape.state.default('done'),
  text: z.string().default(''),
  output: z.string().default(''),
});
export type Answer = z.infer<typeof bundleSchema>;
