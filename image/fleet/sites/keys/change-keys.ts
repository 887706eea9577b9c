/**
 * The steps of every command that changes keys or people: read the sites' files, change `fleet.json`, and
 * sign each configuration again with the new documents. `trivet fleet keys sync` repeats the last step.
 */

import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { orNull } from '../../../../runtime/base/or-null.ts';
import type { BucketLocation } from '../../../../runtime/components/bucket/bucket.ts';
import { replaceFile } from '../../../../runtime/components/bucket/replace-file.ts';
import { maxFileBytes, pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import { openReport, type Report } from '../../../../runtime/components/fleet/format/report.ts';
import {
  followTrust,
  maxOrderNumber,
  prefaceOf,
  serialOf,
} from '../../../../runtime/components/fleet/format/trust.ts';
import { formatList } from '../../../../runtime/components/manifests/read/parse/list-manifests.ts';
import { BuildError } from '../../../base/build-error.ts';
import { lockFleet, writeFleet } from '../change-fleet.ts';
import type { Fleet, SiteEntry } from '../fleet-directory.ts';
import { inGroups } from '../in-groups.ts';
import {
  downloadOrder,
  type FleetAccess,
  type KeyDocument,
  openAccess,
  openOrder,
  publishedHandover,
  refuseOlderKeys,
  requireRight,
  sealOrder,
} from '../order-files.ts';
import { lockBucket } from '../publish/bucket-lock.ts';
import { nameSites } from '../publish/guards.ts';
import { readRollout, writeRollout } from '../waves/stored-rollout.ts';
import { keysOf } from './fleet-trust.ts';
import { resumeMove } from './missed-moves.ts';
import { adoptHandovers, forwardSites, refuseOtherMoves } from './other-checkouts.ts';
import type { OwnKey } from './own-key.ts';

export interface Survey {
  readonly site: SiteEntry;
  /** Null unless it can be read and trusted. */
  readonly report: Report | null;
  /** The digest of a valid configuration. */
  readonly digest: string | null;
  /** The number of the list of people in the bucket. */
  readonly listNumber: number;
  /** The number of the site's handover in the bucket. */
  readonly handoverNumber?: number | undefined;
  /** The verified roots in the bucket that `fleet.json` lacks, and the last one’s recovery key. */
  readonly later?: Pick<Fleet, 'roots' | 'recoveryKey'>;
}

export interface ChangeOptions {
  readonly directory: string;
  /** Go on although the bucket has newer keys, is locked, or cannot be read. */
  readonly force: boolean;
  /** The documents that the change signs anew. Even `force` overwrites no newer list or root otherwise. */
  readonly signs?: readonly KeyDocument[];
  readonly warn: (text: string) => void;
  /** Drop the configurations of a signer who is being withdrawn, instead of signing them again. */
  readonly discard?: boolean;
  /** Fail unless the reports can be downloaded, because the change makes them unreadable for good. */
  readonly needsReports?: boolean;
  /** Default: all sites. */
  readonly select?: (fleet: Fleet) => readonly SiteEntry[];
  /** The bucket to which the selected sites move. */
  readonly goal?: BucketLocation | undefined;
  /** Stands in for the fleet key until the change is made. */
  readonly standIn?: OwnKey;
}

type Lines = readonly string[];
/** Changes `access.fleet` in place, and returns lines to print. */
export type Change = (access: FleetAccess, surveys: readonly Survey[]) => Lines | Promise<Lines>;

/** All other fields are passed on unread. */
const contentSchema = z.looseObject({ revision: z.int() });
const maxAttempts = 3;

export async function changeKeys(options: ChangeOptions, change: Change): Promise<Lines> {
  const { directory, force, select, standIn, goal, warn } = options;
  using locked = await lockFleet(directory);
  const { fleet } = locked;
  const sites = select?.(fleet) ?? fleet.sites;
  if (goal) resumeMove(fleet, sites, goal);
  const { nextBucket: earlierGoal } = fleet;
  const before = await openAccess(directory, fleet, standIn);
  requireRight(before, 'manage');
  // Somebody who holds the lock for ever must not prevent their own withdrawal.
  await using _lock = force ? null : await lockBucket(before.bucket, { holder: 'The owner', warn });
  if (force && !options.signs) adoptHandovers(before, sites);
  if (goal && !force) await refuseOtherMoves(before, sites);
  const surveys = await inGroups(sites, (site) => survey(before, site, options));
  // The rollout of a revision must outlast its signer, but must not hold up a change of keys.
  const rollout = await readRollout(before).catch(() => null);
  const lines = await change(before, surveys);
  // No site may get a key that fleet.json does not know.
  writeFleet(directory, fleet);
  const access = await openAccess(directory, fleet);
  const failures: string[] = [];
  const emptied = await inGroups(surveys, (one) =>
    republish(access, one, options).catch((error: unknown) => void failures.push(messageOf(error))),
  );
  writeFleet(directory, fleet);
  if (goal && earlierGoal && earlierGoal.address !== goal.address)
    await forwardSites(access, sites, earlierGoal, warn);
  if (rollout !== null)
    await writeRollout(access, access.bucket, rollout).catch((error) => warn(messageOf(error)));
  const lost = surveys.filter((_, index) => emptied[index]).map(({ site }) => site);
  const all = [
    ...lines,
    ...(force && options.signs ? [describePeople(access)] : []),
    ...describeSites(
      lost,
      'No valid configuration was in the bucket. The site keeps its own: trivet fleet apply --overwrite',
    ),
  ];
  if (failures.length === 0)
    return [...all, 'Commit fleet.json. To see which sites have confirmed: trivet fleet keys'];
  const advice = `fleet.json has the change, but the files of ${failures.length} of ${surveys.length} sites lack it: trivet fleet keys sync`;
  throw new BuildError('publish', [...all, failures[0], advice].join('\n'));
}

/** An outdated list can bring back a withdrawn person. */
function describePeople({ trust }: FleetAccess): string {
  const names = trust.list?.people.map(({ name, role }) => `${name} (${role})`).join(', ');
  return `The people are now: ${names || 'none'}. Check this list, because --force replaces a newer one.`;
}

/** Returns no line without sites. */
export function describeSites(sites: readonly SiteEntry[], text: string): Lines {
  return sites.length === 0 ? [] : [`${nameSites(sites.map(({ name }) => name))}: ${text}`];
}

/** Keeps the published configurations valid, although their signer is about to be withdrawn. */
export function vouch(surveys: readonly Survey[]): void {
  for (const { site, digest } of surveys) if (digest !== null) keysOf(site).vouched = digest;
}

async function survey(access: FleetAccess, site: SiteEntry, options: ChangeOptions): Promise<Survey> {
  const { force, discard, signs, needsReports } = options;
  const { bucket, reader, trust } = access;
  const failUnlessForced = (error: unknown): null => {
    if (force) return null;
    throw new BuildError(
      'publish',
      `${messageOf(error)} Nothing was changed. With --force, fleet.json is changed anyway.`,
    );
  };
  const found = await bucket
    .get(pathOf('report', site.name), maxFileBytes.report)
    .catch(needsReports ? failUnlessForced : () => null);
  const report = found && orNull(() => openReport(found, site, reader));
  const file = await downloadOrder(access, 'configuration', site).then((one) => one.file, failUnlessForced);
  // The configurations that would show it may have been deleted.
  if (signs && !force && (report?.keys?.serial ?? 0) > serialOf(trust))
    throw new BuildError(
      'keys',
      `${site.name} reports a newer list of people than your fleet.json: run git pull. If yours is the right one, add --force.`,
    );
  if (file === null) return { site, report, digest: null, listNumber: 0 };
  refuseOlderKeys(access, site, file, replacedBy(options));
  const isKept = !discard && openOrder(access, 'configuration', site, file, contentSchema) !== null;
  const preface = prefaceOf(file);
  const { number, generation, recoveryKey } = followTrust(trust, preface);
  const later = {
    roots: preface.roots.slice(trust.generation, generation),
    recoveryKey: recoveryKey ?? undefined,
  };
  const handoverNumber = publishedHandover(access, site, preface)?.number;
  return {
    site,
    report,
    handoverNumber,
    digest: isKept ? hash('sha256', file) : null,
    listNumber: number,
    later,
  };
}

function replacedBy({ force, signs = [] }: ChangeOptions): readonly KeyDocument[] {
  return force ? ['handover', ...signs] : [];
}

/** Resolves with true if the site's published configuration is lost. */
async function republish(
  access: FleetAccess,
  { site, report }: Survey,
  options: ChangeOptions,
): Promise<boolean> {
  const { bucket, fleet, trust } = access;
  if (fleet.people === undefined && site.keys?.handover === undefined) return false;
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const { file, answer } = await downloadOrder(access, 'configuration', site);
    if (file !== null) refuseOlderKeys(access, site, file, replacedBy(options));
    const content = file && openOrder(access, 'configuration', site, file, contentSchema);
    const { sealed, revision } =
      content && isCurrent(access, site, file) ? { ...content, sealed: null } : reseal(access, site, content);
    if (sealed && !(await replaceFile(bucket, pathOf('configuration', site.name), sealed, answer))) continue;
    delete site.keys?.vouched;
    // A withdrawn person may have given the site a high revision, and then hidden that file.
    const taken = report?.configuration?.revision ?? 0;
    if (
      taken > Math.max(revision, site.published?.revision ?? 0) &&
      taken <= maxOrderNumber(serialOf(trust) - 1)
    )
      site.published = { ...site.published, revision: taken };
    return revision === 0 && site.published !== undefined;
  }
  throw new BuildError('publish', `Somebody keeps changing the configuration of ${site.name}.`);
}

function isCurrent({ fleet }: FleetAccess, { keys }: SiteEntry, file: Buffer): boolean {
  const { people, handover } = prefaceOf(file);
  // One of two buckets may lack the file.
  if (keys?.vouched || keys?.move === 'moving') return false;
  return isDeepStrictEqual([people, handover], [fleet.people, keys?.handover]);
}

/** No site applies revision 0, so such a file carries only keys. */
function reseal(access: FleetAccess, site: SiteEntry, content: z.infer<typeof contentSchema> | null) {
  try {
    if (content)
      return { sealed: sealOrder(access, 'configuration', site, content), revision: content.revision };
  } catch {
    // A configuration that leaves no room for the keys must not hold up a withdrawal.
  }
  const empty = { revision: 0, labels: {}, readers: [], settings: {}, manifests: formatList([]) };
  return { sealed: sealOrder(access, 'configuration', site, empty), revision: 0 };
}
