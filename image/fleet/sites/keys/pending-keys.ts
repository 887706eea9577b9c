/** Compares the keys that a site reports with those in `fleet.json`. Pure. */
import type { Report } from '../../../../runtime/components/fleet/format/report.ts';
import { serialOf } from '../../../../runtime/components/fleet/format/trust.ts';
import { isOutdated, updateAdvice } from '../../reports/outdated-sites.ts';
import type { Fleet, SiteEntry } from '../fleet-directory.ts';
import { handoverOf, trustOf } from './fleet-trust.ts';
import { explainMissedMove } from './missed-moves.ts';

export interface Pending {
  /** `info` is advice for a site that works as intended. */
  readonly severity: 'warning' | 'info';
  /** It names no site, so that equal texts can be grouped. */
  readonly text: string;
  /** Whether this explains a missing report. */
  readonly isCutOff?: true;
}

/** The result says what a site has not accepted yet. Its `report` is null if none can be read. */
export function pendingKeysOf(fleet: Fleet): (site: SiteEntry, report: Report | null) => readonly Pending[] {
  const serial = serialOf(trustOf(fleet));
  return (site, report) => {
    const missedMove = explainMissedMove(fleet, site);
    if (missedMove !== null) return [{ severity: 'warning', text: missedMove, isCutOff: true }];
    if (isOutdated(report)) return [{ severity: 'warning', text: updateAdvice }];
    if ((report?.keys?.serial ?? 0) > serial || hasLaterHandover(fleet, site, report))
      return [
        { severity: 'warning', text: 'The site has newer keys or people than your fleet.json: git pull' },
      ];
    const warnings = [
      explainPeople(serial, report),
      explainRotation(fleet, site, report),
      explainDenial(site, report),
    ];
    const advice = explainPins(site, report);
    return [
      ...warnings.flatMap((text): Pending[] => (text === null ? [] : [{ severity: 'warning', text }])),
      ...(advice === null ? [] : [{ severity: 'info', text: advice } as const]),
    ];
  };
}

/** Without a quorum, the new keys may be on only one machine. */
export function hasConfirmed(fleet: Fleet, site: SiteEntry, report: Report | null): boolean {
  if (!report?.hasQuorum || report.isOfFormerKey || hasLaterHandover(fleet, site, report)) return false;
  const { seed, access } = handoverOf(fleet, site) ?? {};
  return (
    (report.keys?.seed ?? 0) >= (seed?.number ?? 0) && (report.keys?.access ?? 0) >= (access?.number ?? 0)
  );
}

/** Such a site may use a credential or bucket that `fleet.json` does not name. */
function hasLaterHandover(fleet: Fleet, site: SiteEntry, report: Report | null): boolean {
  const { number = 0, access } = handoverOf(fleet, site) ?? {};
  return (report?.keys?.access ?? 0) > (access?.number ?? number);
}

function explainPeople(serial: number, report: Report | null): string | null {
  if (serial === 0) return null;
  return (report?.keys?.serial ?? 0) < serial ? 'The current list of people is not confirmed yet.' : null;
}

function explainRotation(fleet: Fleet, site: SiteEntry, report: Report | null): string | null {
  const { rotation, handover } = site.keys ?? {};
  if (handover === undefined || hasConfirmed(fleet, site, report)) return null;
  if (rotation === undefined && !report?.hasQuorum) return null;
  if (report?.keys?.problem) return `The site keeps its old credential and bucket. ${report.keys.problem}`;
  return rotation?.isRevoked && report === null
    ? 'The site’s key is revoked, and it has not reported with a new one yet.'
    : 'The rotation is not confirmed yet.';
}

/** A site that has a revision reports this problem by itself. */
function explainDenial({ published, keys }: SiteEntry, report: Report | null): string | null {
  return (published || keys?.handover) &&
    report?.configuration === null &&
    report.keys?.denied.includes('configuration')
    ? 'The bucket answered 403 for the site’s configuration. If that lasts, let its credential read the file.'
    : null;
}

function explainPins({ keys }: SiteEntry, report: Report | null): string | null {
  if (!report?.keys) return null;
  const pins = keys?.machines;
  if (pins === undefined)
    return 'No machine is pinned, so a theft would need a visit: trivet fleet keys sync';
  const hasNew = report.keys.machines.some(({ key }) => !pins.some((pin) => pin.key === key));
  const hasGone = pins.some(({ name }) => !report.machines.some((machine) => machine.name === name));
  return hasNew || hasGone
    ? 'The machines are not the pinned ones. If you have changed them: trivet fleet keys pin SITE'
    : null;
}
