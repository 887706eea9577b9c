/** `trivet fleet replace`: ends the rights of a site's machines, and prepares their successors. */

import { timeOf } from '../../../../runtime/base/clock.ts';
import { duration } from '../../../../runtime/components/dashboard/page/format.ts';
import { repositoryFileOf } from '../../../../runtime/components/fleet/format/layout.ts';
import { configurationSchema } from '../../../../runtime/components/fleet/format/orders.ts';
import type { Report } from '../../../../runtime/components/fleet/format/report.ts';
import { changeSiteKey, type SiteKey } from '../../../../runtime/components/fleet/format/site-key.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { SiteEntry } from '../fleet-directory.ts';
import { type FleetAccess, readOrder } from '../order-files.ts';
import type { Predecessor } from '../replacement-devices.ts';
import type { Change } from './change-keys.ts';
import { handoverOf, keysOf } from './fleet-trust.ts';
import { describeReplaced, type ReplacedSite } from './key-records.ts';
import { handOver, type NewCredentials } from './rotate-sites.ts';
import { writeRotationFiles } from './rotation-files.ts';

export interface Replacement {
  /** `carry`: the bundles order the restore. `hold`: they wait for a request. `empty`: they need neither. */
  readonly data: 'carry' | 'hold' | 'empty';
  /** Consent to replace a site that still reports. */
  readonly cutsOff: boolean;
  readonly credentials: NewCredentials;
  /** Returns the password of the backups. */
  readonly openCopies: (copies: readonly string[]) => string;
  /** Creates the folder. */
  readonly writeDevices: (folder: string, key: SiteKey, predecessor: Predecessor) => Promise<unknown>;
}

export function replaceSite({ data, cutsOff, credentials, openCopies, writeDevices }: Replacement): Change {
  return async (access, [survey]) => {
    const { site, report } = survey!;
    if (report && !cutsOff) requireSilence(report, access.bucket.now());
    const keys = keysOf(site);
    const old = report ? describeReplaced(report) : await recallSite(access, site);
    const backup = old?.backup ?? null;
    const hasData = data !== 'empty' && (old === undefined || backup !== null);
    const isCarried = hasData && data === 'carry' && Boolean(backup?.completeAt && backup.access);
    const awaits = { backup, ...(isCarried && { password: openCopies(backup!.access!.copies) }) };
    const published = await readOrder(access, 'configuration', site, configurationSchema);
    const made = handOver(access, survey!, { hasSeed: true, credentials, isByHand: true, revokes: true });
    const key = changeSiteKey(made, hasData ? { awaits } : {});
    keys.former = [];
    keys.rotation = { ...keys.rotation, isRevoked: true, isReplaced: true, lastReport: old };
    const write = (folder: string) =>
      writeDevices(folder, key, { site, published, machines: old?.machines ?? [] });
    const steps = await writeRotationFiles(credentials.out, [key], { isByHand: true, writeDevices: write });
    const image = old?.system ? `an image of ${old.system} or later` : 'the image that the site has run';
    const builder = hasData ? ', built with this version of Trivet,' : '';
    return [
      `The old machines of ${site.name} get no more orders, and cannot read later backups in the fleet’s bucket.`,
      describeData(site.name, hasData ? awaits : null, access.bucket.now()),
      ...steps.slice(0, 1),
      'Delete the old credential there now, because it can still erase the site’s backups.',
      `Write ${image}${builder} to each new machine: trivet flash IMAGE DEVICE --config ${credentials.out}/${site.name}/bundles/ID`,
    ];
  };
}

/** A mistyped name must not cut a working site off. */
function requireSilence({ site, time, intervalSeconds }: Report, now: number): void {
  const seconds = Math.max(0, (now - time) / 1_000);
  if (seconds < 1.5 * intervalSeconds)
    throw new BuildError(
      'keys',
      `${site} has reported ${duration(seconds)} ago, so it may still be working. Nothing was changed. If it is dead or stolen, add --cut-off. If only some of its machines are lost, see docs/cluster.md.`,
    );
}

/** Returns the facts from before an earlier revocation or replacement, without a backup that is outdated. */
async function recallSite(
  { fleet, bucket }: FleetAccess,
  site: SiteEntry,
): Promise<ReplacedSite | undefined> {
  const old = site.keys?.rotation?.lastReport;
  if (old === undefined) return undefined;
  const newer = await bucket.get(repositoryFileOf(site.name, handoverOf(fleet, site)?.epoch), 4_096);
  return newer === null ? old : { ...old, backup: { completeAt: null } };
}

function describeData(site: string, awaits: SiteKey['awaits'] | null, now: number): string {
  if (!awaits) return 'The new machines start the application empty, without a backup.';
  const { backup, password } = awaits;
  const request = `trivet fleet request ${site}`;
  if (!backup?.access)
    return `No report names a backup, so the application waits for "trivet restore --from ADDRESS" at the site, or for "${request} start-empty".`;
  const age =
    backup.completeAt &&
    `of ${timeOf(backup.completeAt)}, ${duration((now - backup.completeAt) / 1_000)} ago`;
  return password === undefined
    ? `The last backup is ${age || 'incomplete'}. The application waits for: ${request} restore`
    : `The new machines restore the backup ${backup.access.id} ${age}, and only then start the application.`;
}
