/**
 * The report of a site. Times are milliseconds since 1970. Readers ignore unknown fields, and need only those
 * that every report has ever had, so that a site can be listed and updated however far it is behind.
 */

import type { KeyObject } from 'node:crypto';
import * as z from 'zod';
import { fleetMarks } from '../../../base/previous-version.ts';
import { backupAccessSchema } from '../../../cluster/backup/reported-backup.ts';
import { isSignedBy, open, seal } from './envelope.ts';
import { keyStateSchema } from './handover.ts';
import type { ReaderKey } from './keys.ts';

const text = z.string();
/** The limit is the year 9999, so that every time can be formatted. */
export const timeSchema = z.int().min(0).max(253_402_300_799_999);
const failures = z.array(z.object({ version: text, node: text, reason: text }));

const machineSchema = z.object({
  id: text,
  name: text,
  role: text,
  isOnline: z.boolean(),
  /** As in `trivet status`: the image's version, or else the executable's. */
  version: text,
  /**
   * Null if the machine runs no image, or if its image is unknown. `state` is `good`, `trial` or `unknown`.
   */
  system: z.object({ name: text, architecture: text, target: text, version: text, state: text }).nullable(),
  /** The data partition; null if the machine has not answered. */
  disk: z.object({ sizeBytes: z.number(), freeBytes: z.number() }).nullable(),
  /** The version of Trivet; missing until the machine has reported it. */
  trivet: text.optional(),
  /** Only for `protocolOfSite`. */
  protocol: z.int().optional(),
  /** A witness does not run the addon, so it has no machine key and takes no requests. */
  isWitness: z.boolean().optional(),
});

export const outcomeSchema = z.object({
  number: z.int(),
  action: text,
  state: z.enum(['running', 'done', 'failed']),
  text,
  id: text.optional(),
  /** The parameters, such as `deploy/till -n shop`. */
  target: text.optional(),
  /** The verified signer. */
  by: text.optional(),
  machineId: text.optional(),
  time: timeSchema.optional(),
  isForbidden: z.boolean().optional(),
});
export type Outcome = z.infer<typeof outcomeSchema>;

export const reportedBackupSchema = z.object({
  completeAt: timeSchema.nullable(),
  access: backupAccessSchema.optional(),
});
export type ReportedBackup = z.infer<typeof reportedBackupSchema>;

/** False while the addon has stored nothing. */
export function isStored(backup: ReportedBackup | null | undefined): boolean {
  return Boolean(backup?.completeAt ?? backup?.access);
}

const reportSchema = z.object({
  site: text,
  /** The labels in force at the site. The operators' list of sites has the intended ones. */
  labels: z.record(text, text),
  /** The lowest protocol of the machines (`base/protocol.ts`). Read it with `protocolOfSite`. */
  protocol: z.int().optional(),
  /** A restore from a backup changes it. */
  clusterId: text,
  /** By the bucket's clock. It orders the reports of a site, also across restores. */
  time: timeSchema,
  intervalSeconds: z.int().min(1).max(86_400),
  /** The machine that has written the report. */
  reporter: text,
  /** Without a quorum, `updates` and `manifests` are unknown, and so null or empty. */
  hasQuorum: z.boolean(),
  isHighlyAvailable: z.boolean(),
  /** The ID of another running cluster that reports with this site's key. It is among the problems too. */
  twin: text.nullable(),
  kubernetes: text,
  machines: z.array(machineSchema),
  /** The most serious one comes first. */
  problems: z.array(
    z.object({
      kind: text,
      severity: z.enum(['critical', 'warning', 'info']),
      title: text,
      advice: text,
      code: text.optional(),
      subject: text.optional(),
      /** With the severity `info`, the subject is not well yet, but may only be starting. */
      isHealth: z.boolean().optional(),
      isOfUplink: z.boolean().optional(),
      since: timeSchema.optional().catch(undefined),
    }),
  ),
  /** The workloads, with the images that their templates name and that their ready pods run. */
  applications: z
    .array(z.object({ name: text, images: z.array(text), running: z.array(text), version: text.optional() }))
    .optional(),
  /** Only the enabled addons. */
  addons: z.array(z.object({ name: text, state: text })),
  updates: z
    .object({
      channel: text.nullable(),
      paused: z.boolean(),
      pin: text.nullable(),
      text,
      failures,
      skipped: failures,
    })
    .nullable(),
  manifests: z.array(z.object({ name: text, origin: text, isApplied: z.boolean() })),
  /** The verdicts of `manifests/state/verdicts.ts`, of all lists. */
  releases: z.array(z.object({ origin: text, outcome: text })).optional(),
  keys: keyStateSchema.optional(),
  /** Only with the addon `remote-access`. `fingerprints` are those of the machines' keys. */
  remoteAccess: z
    .object({ publicKey: text, relay: text, isAlwaysOpen: z.boolean(), fingerprints: z.array(text) })
    .optional(),
  /** The site's last complete backup, also one of an earlier cluster. Null if it has never had the addon. */
  backup: reportedBackupSchema.nullable(),
  /** The last accepted revision of `trivet fleet apply`; null if there is none. */
  configuration: z
    .object({
      revision: z.int(),
      isApplied: z.boolean(),
      /** An earlier revision with the same manifests and addons, whose verdict in `releases` applies. */
      release: z.int().optional(),
    })
    .nullable(),
  /** The last request of an operator. */
  request: outcomeSchema.nullable(),
  /** The recent requests, the newest first. */
  requests: z.array(outcomeSchema).optional(),
  /** The request in the bucket, by its ETag, if the site cannot open it. */
  unreadRequest: z.object({ tag: text, reason: text }).optional(),
});
export type Report = z.infer<typeof reportSchema> & {
  /** `openReport` sets it if the site has signed with a key that is being replaced. */
  isOfFormerKey?: boolean;
};

export function sealReport(report: Report, signer: KeyObject, readers: readonly string[]): Buffer {
  const content = {
    ...report,
    machines: report.machines.map((one) => ({ ...(one.disk && fleetMarks.machine), ...one })),
    keys: report.keys && { ...report.keys, ...fleetMarks.keys },
  };
  return seal(content, { kind: 'report', site: report.site, signer, readers, preface: fleetMarks.preface });
}

interface Sender {
  readonly name: string;
  readonly signingKey: string;
  readonly keys?: { readonly former: readonly { readonly signingKey: string }[] } | undefined;
}

/** The keys that speak for a site: several during a planned rotation. */
export function signersOf({ signingKey, keys }: Sender): readonly string[] {
  return [signingKey, ...(keys?.former ?? []).map((former) => former.signingKey)];
}

/** @throws `FleetError` unless this site has written the file */
export function openReport(file: Buffer, site: Sender, reader: ReaderKey): Report {
  return {
    ...open(file, reportSchema, { kind: 'report', site: site.name, signer: signersOf(site), reader }),
    site: site.name,
    ...(signersOf(site).length > 1 && !isSignedBy(file, site.signingKey) && { isOfFormerKey: true }),
  };
}
