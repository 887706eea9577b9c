/** Gives sites a new key, credential or bucket, and revokes a stolen key. Throws `BuildError`. */
import { isDeepStrictEqual } from 'node:util';
import type { BucketLocation } from '../../../../runtime/components/bucket/bucket.ts';
import { sealSecret } from '../../../../runtime/components/fleet/format/envelope.ts';
import type { Handover } from '../../../../runtime/components/fleet/format/handover.ts';
import { maxFileBytes, pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import { changeSiteKey, type SiteKey } from '../../../../runtime/components/fleet/format/site-key.ts';
import { signDocument } from '../../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../../base/build-error.ts';
import { isOutdated, updateAdvice } from '../../reports/outdated-sites.ts';
import { keyFor } from '../add-sites.ts';
import { type Fleet, openNextBucket, type SiteEntry } from '../fleet-directory.ts';
import { type FleetAccess, nextNumber } from '../order-files.ts';
import { type Change, describeSites, type Survey } from './change-keys.ts';
import { handoverOf, keysOf } from './fleet-trust.ts';
import { describeReplaced } from './key-records.ts';
import { explainMissedMove, rememberBuckets } from './missed-moves.ts';
import { writeRotationFiles } from './rotation-files.ts';
import { describePins, pinFirstMachines } from './settle-keys.ts';

export interface NewCredentials {
  /** By site. Null for random ones. */
  readonly given: ReadonlyMap<string, SiteKey['credential'] | null> | null;
  /** A new directory for the files. */
  readonly out: string;
}

export interface Rotation {
  readonly hasSeed?: boolean;
  readonly credentials?: NewCredentials | undefined;
  readonly bucket?: BucketLocation;
  /** Somebody takes the whole new key to the site. */
  readonly isByHand?: boolean;
  /** The old key may be stolen, so the backups get a new folder and password. */
  readonly revokes?: boolean;
}

export function rotateSites(rotation: Rotation): Change {
  return async (access, surveys) => {
    const { bucket, credentials, isByHand = false } = rotation;
    const pinned = isByHand ? [] : pinFirstMachines(surveys);
    const groups = Map.groupBy(
      surveys,
      (survey) =>
        (isByHand ? null : explainMissedMove(access.fleet, survey.site)) ?? findObstacle(survey, rotation),
    );
    const sitesOf = (text: string | null) => (groups.get(text) ?? []).map(({ site }) => site);
    const skipped = [...groups.keys()].flatMap((text) =>
      text ? describeSites(sitesOf(text), `Skipped. ${text}`) : [],
    );
    const sites = sitesOf(null);
    if (sites.length === 0) throw new BuildError('keys', [...skipped, 'Nothing was changed.'].join('\n'));
    if (bucket) await beginMove(access.fleet, bucket, sites);
    const keys = (groups.get(null) ?? []).map((survey) => handOver(access, survey, rotation));
    return [
      ...pinned,
      ...describeSites(
        sites,
        'The rotation has begun. Keep the old credential and bucket until it is confirmed.',
      ),
      ...skipped,
      ...(credentials ? await writeRotationFiles(credentials.out, keys, { isByHand }) : []),
    ];
  };
}

/** Pins nothing from the report, because the thief may have written it. @param stolen names of machines */
export function revokeSite(
  stolen: readonly string[],
  credentials: NewCredentials,
  isByHand: boolean,
): Change {
  return async (access, [survey]) => {
    const { site, report } = survey!;
    const keys = keysOf(site);
    const pins = keys.machines ?? [];
    const unknown = stolen.find((name) => !pins.some((pin) => pin.name === name));
    if (unknown !== undefined && pins.length > 0)
      throw new BuildError(
        'usage',
        `Nothing was revoked: ${unknown} is not pinned. Name only pinned machines, or use --key-only if none of them is stolen. A witness is never pinned. See: trivet fleet keys show ${site.name}`,
      );
    keys.machines = pins.filter(({ name }) => !stolen.includes(name));
    const needsVisit = isByHand || keys.machines.length === 0;
    const { bucket, nextBucket = bucket } = access.fleet;
    // A moving site can be in either bucket.
    const revokedIn = needsVisit ? [] : [bucket, nextBucket];
    const key = handOver(access, survey!, {
      hasSeed: true,
      credentials,
      isByHand: needsVisit,
      revokes: true,
    });
    keys.former = [];
    // The report cannot be verified from now on, but a replacement needs its facts.
    keys.rotation = {
      ...keys.rotation,
      isRevoked: true,
      ...(report && { lastReport: describeReplaced(report) }),
    };
    return [
      `The key of ${site.name} is revoked. Change the Secrets that you have published for it.`,
      needsVisit
        ? 'No pinned machine gets the new key, so the site needs a visit. Delete its old credential.'
        : 'Only these machines can open the new key:',
      ...describePins(site),
      ...(!needsVisit && isOutdated(report) ? [`The site may not take the new key. ${updateAdvice}`] : []),
      ...stolen.map(
        (name) =>
          `Keep ${name} out of the site’s network until you have run there: trivet remove-node ${name}`,
      ),
      ...(await writeRotationFiles(credentials.out, [key], { isByHand: needsVisit, revokedIn })),
    ];
  };
}

function findObstacle({ site, report }: Survey, { hasSeed, credentials, isByHand }: Rotation): string | null {
  if (isByHand) return null;
  if (isOutdated(report)) return updateAdvice;
  if (!hasSeed && !credentials) return null;
  const pins = site.keys?.machines;
  if (pins === undefined) return 'No machine is pinned. Repeat the command when the site has reported.';
  return pins.some((pin) => report?.keys?.machines.some(({ key }) => key === pin.key) ?? true)
    ? null
    : 'No pinned machine is running. If you have replaced them: trivet fleet keys pin SITE';
}

/** A move can get another goal only while no site has reached the present one. */
async function beginMove(fleet: Fleet, bucket: BucketLocation, sites: readonly SiteEntry[]): Promise<void> {
  const { nextBucket } = fleet;
  const readReport = (from: BucketLocation, { name }: SiteEntry) =>
    openNextBucket(from).get(pathOf('report', name), maxFileBytes.report);
  if (nextBucket !== undefined && !isDeepStrictEqual(nextBucket, bucket)) {
    const selected = new Set(sites);
    const isShared = [bucket.address, fleet.bucket.address].includes(nextBucket.address);
    for (const site of fleet.sites.filter(({ keys }) => keys?.move))
      if (
        !selected.has(site) ||
        site.keys?.move === 'moved' ||
        (!isShared && (await readReport(nextBucket, site)))
      )
        throw new BuildError(
          'keys',
          `${site.name} is moving to ${nextBucket.address}. Finish that move for all sites first, with the same --region and --ca.`,
        );
  }
  // This fails for a wrong address or credential, before anything is changed.
  await readReport(bucket, sites[0]!);
  if (nextBucket && nextBucket.address !== bucket.address) rememberBuckets(fleet, fleet.bucket, nextBucket);
  fleet.nextBucket = bucket;
  for (const site of sites) keysOf(site).move ??= 'moving';
}

/** Changes the site's entry. Returns a key with the new parts. */
export function handOver(
  { fleet, trust, signer }: FleetAccess,
  { site, handoverNumber }: Survey,
  rotation: Rotation,
): SiteKey {
  const { hasSeed, credentials, bucket, isByHand } = rotation;
  const [keys, before] = [keysOf(site), handoverOf(fleet, site)];
  const [{ origin }, number] = [keys, nextNumber([before?.number, handoverNumber])];
  const credential = credentials?.given?.get(site.name) ?? null;
  if (credentials?.given && credential === null)
    throw new BuildError(
      'usage',
      `The table of --credentials has no access key for ${site.name}. Nothing was changed.`,
    );
  if (isByHand && fleet.nextBucket) keys.move ??= 'moving';
  const key = keyFor({ ...fleet, nextBucket: keys.move && fleet.nextBucket }, trust, { ...site, credential });
  const machines = (keys.machines ?? []).map((pin) => pin.key);
  const seal = (text: string) => ({ number, ...sealSecret(text, site.name, machines) });
  const access = {
    ...before?.access,
    number,
    ...(bucket && { bucket }),
    ...(credentials && { credential: seal(JSON.stringify(key.credential)) }),
  };
  const parts = {
    ...before,
    ...(hasSeed && { seed: seal(key.seed) }),
    ...((bucket || credentials) && { access }),
  };
  const epoch = rotation.revokes ? number : before?.epoch;
  const handover: Handover = {
    ...(!isByHand && parts),
    type: 'fleet handover',
    origin,
    number,
    ...(epoch && { epoch }),
  };
  keys.handover = signDocument(handover, [signer]);
  keys.rotation = { ...keys.rotation, ...(credentials && { credential: key.credential.id }) };
  if (hasSeed) {
    keys.former.push({ signingKey: site.signingKey, readerKey: site.readerKey });
    Object.assign(site, { signingKey: key.signingKey, readerKey: key.reader.publicKey });
  }
  if (!isByHand) return key;
  delete keys.machines;
  if (fleet.formerBuckets && !keys.move) keys.bucket = key.bucket.address;
  return changeSiteKey(key, {
    origin,
    seedNumber: number,
    credentialNumber: number,
    accessNumber: number,
    epoch,
  });
}
