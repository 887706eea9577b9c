/** Records what the sites have reported: their machines' keys, and the rotations that they have confirmed. */
import { timeOf } from '../../../../runtime/base/clock.ts';
import { sealSecret } from '../../../../runtime/components/fleet/format/envelope.ts';
import { idOf } from '../../../../runtime/components/fleet/format/keys.ts';
import { folders, pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import type { Report } from '../../../../runtime/components/fleet/format/report.ts';
import { BuildError } from '../../../base/build-error.ts';
import { listBucket } from '../../reports/list-bucket.ts';
import { isOutdated, updateAdvice } from '../../reports/outdated-sites.ts';
import { type Fleet, openBucket, type SiteEntry } from '../fleet-directory.ts';
import { findUnmovedImages } from '../images/check-delivery.ts';
import { type Change, describeSites, type Survey } from './change-keys.ts';
import { handoverOf, keysOf } from './fleet-trust.ts';
import { explainMissedMove, formerBucketOf, rememberBuckets } from './missed-moves.ts';
import { hasConfirmed } from './pending-keys.ts';

/** `trivet fleet keys sync` */
export const settleKeys: Change = async (access, surveys) => {
  const { fleet } = access;
  // A site ignores a handover that the present fleet key has not signed, so fail with the remedy.
  for (const { site } of surveys) handoverOf(fleet, site);
  const confirmed = surveys
    .filter(({ site, report }) => site.keys?.rotation && hasConfirmed(fleet, site, report))
    .map(({ site }) => site);
  const lines = [
    ...pinFirstMachines(surveys),
    ...describeSites(confirmed, 'The rotation is finished.'),
    ...confirmed.flatMap(describeObsolete),
    ...surveys.flatMap(({ site }) => {
      const text = explainMissedMove(fleet, site);
      return text === null ? [] : describeSites([site], text);
    }),
  ];
  for (const keys of confirmed.map(keysOf)) {
    keys.former = [];
    delete keys.rotation;
    if (keys.move) Object.assign(keys, { move: 'moved', bucket: fleet.nextBucket?.address });
  }
  const { bucket, nextBucket } = fleet;
  const sites = fleet.sites.filter((site) => !formerBucketOf(fleet, site));
  if (nextBucket === undefined || sites.some(({ keys }) => keys?.move !== 'moved')) return lines;
  const unmoved = await findUnmovedImages(access);
  const advice = `Keep ${bucket.address}: copy its folder images to the new bucket, and repeat this command.`;
  if (unmoved.length > 0) return [...lines, advice, ...unmoved];
  const strangers = await describeStrangers(fleet);
  rememberBuckets(fleet, bucket);
  fleet.bucket = nextBucket;
  delete fleet.nextBucket;
  for (const keys of sites.map(keysOf)) {
    keys.bucket = nextBucket.address;
    delete keys.move;
  }
  const hasBackups = surveys.some(({ report }) => typeof report?.backup?.access?.place === 'number');
  const use = hasBackups
    ? `Keep ${bucket.address} while you need its backups, and at least until each site has made a new one.`
    : `No site uses ${bucket.address} any more.`;
  const old = bucket.address === nextBucket.address ? '' : ` ${strangers ?? use}`;
  return [...lines, `All sites have moved to ${nextBucket.address}.${old}`];
};

/** Returns null unless the old bucket has reports of sites that only another checkout may know. */
async function describeStrangers({ bucket, sites }: Fleet): Promise<string | null> {
  const known = new Set(sites.map(({ name }) => pathOf('report', name)));
  const old = openBucket({ bucket });
  const paths = old.isS3 ? await listBucket(old, folders.report).catch(() => []) : [];
  const stranger = [...paths].find((path) => !known.has(path));
  return stranger
    ? `Keep ${bucket.address} until you know whose file ${stranger} is: run git pull, and trivet fleet keys.`
    : null;
}

/** `trivet fleet keys pin` */
export const pinMachines: Change = (_access, surveys) =>
  surveys.flatMap(({ site, report }) => {
    if (isOutdated(report)) throw new BuildError('keys', `${site.name}: ${updateAdvice}`);
    if (!report?.keys)
      throw new BuildError('keys', `${site.name} has no valid report: trivet fleet show ${site.name}`);
    pin(site, report);
    return describePins(site);
  });

/** Only the first machines are pinned without being asked for, because a thief could report later ones. */
export function pinFirstMachines(surveys: readonly Survey[]): readonly string[] {
  const fresh = surveys.filter(
    ({ site, report }) =>
      !site.keys?.machines &&
      report?.keys &&
      !isOutdated(report) &&
      !report.isOfFormerKey &&
      report.twin === null,
  );
  for (const { site, report } of fresh) pin(site, report!);
  return describeSites(
    fresh.map(({ site }) => site),
    'The machines are pinned.',
  );
}

export function describePins({ name: site, keys }: SiteEntry): readonly string[] {
  return (keys?.machines ?? []).map(
    ({ name, key, pinnedAt }) => `${site}: ${name} has the machine key ${idOf(key)}, pinned at ${pinnedAt}.`,
  );
}

export function describeObsolete({ name, keys }: SiteEntry): readonly string[] {
  const id = keys?.rotation?.credential;
  return id === undefined ? [] : [`${name}: You can delete all its credentials except ${id}.`];
}

/** A member that is off keeps its pin. */
function pin(site: SiteEntry, report: Report): void {
  const keys = keysOf(site);
  const [before, pinnedAt] = [keys.machines ?? [], timeOf(Date.now())];
  keys.machines = report.machines.flatMap(({ name }) => {
    const known = before.find((one) => one.name === name);
    const key = report.keys?.machines.find((one) => one.name === name)?.key;
    return key !== undefined && key !== known?.key && isOnCurve(key)
      ? { name, key, pinnedAt }
      : (known ?? []);
  });
}

/** One site's wrong key must not fail a rotation of all sites. */
function isOnCurve(key: string): boolean {
  try {
    sealSecret('', '', [key]);
    return true;
  } catch {
    return false;
  }
}
