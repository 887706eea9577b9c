/** Summarises the sites of a fleet. `trivet fleet status --json` prints the result as it is. Pure. */

import { compareVersions } from '../../../runtime/base/version-order.ts';
import { count } from '../../../runtime/components/dashboard/page/format.ts';
import type { Readings } from '../reports/read-reports.ts';
import type { Pending, pendingKeysOf } from '../sites/keys/pending-keys.ts';
import { assessSite, type SiteState, type SiteStatus, siteStates } from './assess-site.ts';
import {
  type ApplicationSpread,
  endsWithName,
  groupProblems,
  imagesAt,
  type RevisionSpread,
  type SharedProblem,
  spreadApplications,
  spreadRevisions,
} from './overview.ts';

export interface FleetStatus {
  readonly time: string;
  readonly counts: Readonly<Record<SiteState, number>>;
  /** The newest comes first. A site counts for the version of its oldest machine. */
  readonly versions: readonly { readonly version: string; readonly sites: number }[];
  readonly revisions: readonly RevisionSpread[];
  /** Sentences about the unfinished rollouts. */
  readonly rollouts: readonly string[];
  readonly applications: readonly ApplicationSpread[];
  readonly problems: readonly SharedProblem[];
  readonly warnings: readonly string[];
  /** The sites that need attention come first. */
  readonly sites: readonly SiteStatus[];
}

interface SummaryOptions {
  /** Keeps only the sites that run one of these versions or container images. */
  readonly runs?: readonly string[];
  /** Keeps only the sites in one of these states. */
  readonly states?: readonly SiteState[];
  readonly rollouts?: readonly string[];
  readonly pendingOf?: ReturnType<typeof pendingKeysOf>;
}

export function summarizeFleet(
  { readings, nowMilliseconds, warnings, clockProblem }: Readings,
  { runs = [], states = [], rollouts = [], pendingOf = () => [] }: SummaryOptions = {},
): FleetStatus {
  const names = new Intl.Collator('en', { numeric: true });
  const sites = readings
    .map((reading) => {
      const site = assessSite(reading, nowMilliseconds);
      const pending = pendingOf(reading.site, site.report);
      return withPending(
        site,
        pending.filter(({ isCutOff }) => isCutOff || site.state !== 'missing'),
      );
    })
    .filter((site) => runs.length === 0 || runs.some((name) => isRunning(site, name)))
    .filter((site) => states.length === 0 || states.includes(site.state))
    .sort(
      (a, b) => siteStates.indexOf(a.state) - siteStates.indexOf(b.state) || names.compare(a.name, b.name),
    );
  const counts = { silent: 0, unreadable: 0, critical: 0, warning: 0, missing: 0, healthy: 0, closed: 0 };
  for (const { state } of sites) counts[state] += 1;
  return {
    time: new Date(nowMilliseconds).toISOString(),
    counts,
    versions: [...Map.groupBy(sites, (site) => site.versions[0])]
      .flatMap(([version, same]) => (version === undefined ? [] : [{ version, sites: same.length }]))
      .sort((a, b) => compareVersions(b.version, a.version)),
    revisions: spreadRevisions(sites),
    rollouts,
    applications: spreadApplications(sites),
    problems: groupProblems(sites),
    warnings: clockProblem === null ? warnings : [clockProblem, ...warnings],
    sites,
  };
}

function withPending(site: SiteStatus, pending: readonly Pending[]): SiteStatus {
  const textsOf = (wanted: Pending['severity']) =>
    pending.filter(({ severity }) => severity === wanted).map(({ text }) => text);
  const reasons = [...site.reasons, ...textsOf('warning')];
  const state = site.state === 'healthy' && reasons.length > 0 ? 'warning' : site.state;
  return { ...site, state, reasons, notes: textsOf('info') };
}

function isRunning(site: SiteStatus, name: string): boolean {
  const images = [...imagesAt(site), ...imagesAt(site, '', ({ running }) => running)];
  return site.versions.includes(name) || images.some((image) => endsWithName(image, name));
}

/** Returns a line such as "12 sites: 1 silent, 11 healthy". */
export function describeCounts({ counts, sites }: FleetStatus): string {
  const parts = siteStates.filter((state) => counts[state] > 0).map((state) => `${counts[state]} ${state}`);
  return `${count(sites.length, 'site')}${parts.length > 0 ? ': ' : ''}${parts.join(', ')}`;
}
