/** The fields of an index that `trivet fleet rollout` writes. Pure. */
import * as z from 'zod';

export const maxWaves = 20;
export const maxCanaries = 100;

const selection = {
  /** The share applies only to sites that have all of these labels. */
  labels: z.record(z.string(), z.string()),
  /** The names of sites that get the version regardless of share and labels. */
  canaries: z.array(z.string()).max(maxCanaries),
  /** Hashes of further such sites, which need the version as a repair. */
  urgent: z.array(z.string()).optional(),
};

export const audienceSchema = z.object({ share: z.number().min(0).max(1), ...selection });
export type Audience = z.infer<typeof audienceSchema>;

const percent = z.number().min(0).max(100);

export const waveRolloutSchema = z.object({
  version: z.string(),
  /** The share of each wave in percent, rising. A wave of 0 has only the canaries and the urgent sites. */
  waves: z
    .array(percent)
    .min(1)
    .max(maxWaves + 1),
  ...selection,
  minHealthyPercent: percent,
  maxFailedPercent: percent,
  soakMinutes: z.int().min(0),
  state: z.enum(['running', 'paused', 'done']),
  /** Why the rollout is paused, as a sentence. It names no site, because the index can be public. */
  reason: z.string().nullable(),
  /** The position of the current wave in `waves`. */
  wave: z.int().min(0),
  /** The time since which enough sites of this wave have been healthy. */
  healthySince: z.iso.datetime().nullable(),
  /** The number of reporting sites, in all waves, when the rollout began. */
  reportingCount: z.int().min(0),
  /** The number of counted sites when this wave began. If fewer are found later, reports have vanished. */
  siteCount: z.int().min(0),
  /** Hashes of the sites that could not update when their wave began. They count only if they fall back. */
  excused: z.array(z.string()),
  /** Hashes of the sites whose failure an operator has accepted. They never count. */
  accepted: z.array(z.string()),
  /** Each site's `Baseline` from when its wave began, by hashes of site and subject. */
  before: z.record(z.string(), z.enum(['critical', 'warning'])).optional(),
});
export type WaveRollout = z.infer<typeof waveRolloutSchema>;
