/** Summarises the sites of a fleet. `trivet fleet status --json` prints the result as it is. Pure. */
import { compareVersions } from '../../../runtime/base/version-order.ts';
import { count } from '../../../runtime/components/dashboard/page/format.ts';
import type { Readings } from '../reports/read-reports.ts';
import { assessSite, type SiteState, type SiteStatus, siteStates } from './assess-site.ts';

export interface FleetStatus {
  readonly time: string;
  readonly counts: Readonly<Record<SiteState, number>>;
  /** The newest comes first. A site counts for the version of its oldest machine. */
  readonly versions: readonly { readonly version: string; readonly sites: number }[];
  readonly warnings: readonly string[];
  /** The sites that need attention come first. */
  readonly sites: readonly SiteStatus[];
}

/** @param versions keeps only the sites with a machine that runs one of them; empty for all sites */
export function summarizeFleet(
  { readings, nowMilliseconds, warnings, clockProblem }: Readings,
  versions: readonly string[] = [],
): FleetStatus {
  const names = new Intl.Collator('en', { numeric: true });
  const sites = readings
    .map((reading) => assessSite(reading, nowMilliseconds))
    .filter((site) => versions.length === 0 || site.versions.some((version) => versions.includes(version)))
    .sort(
      (a, b) => siteStates.indexOf(a.state) - siteStates.indexOf(b.state) || names.compare(a.name, b.name),
    );
  const counts = { silent: 0, unreadable: 0, critical: 0, warning: 0, missing: 0, healthy: 0 };
  for (const { state } of sites) counts[state] += 1;
  return {
    time: new Date(nowMilliseconds).toISOString(),
    counts,
    versions: [...Map.groupBy(sites, (site) => site.versions[0])]
      .flatMap(([version, same]) => (version === undefined ? [] : [{ version, sites: same.length }]))
      .sort((a, b) => compareVersions(b.version, a.version)),
    warnings: clockProblem === null ? warnings : [clockProblem, ...warnings],
    sites,
  };
}

/** Returns a line such as "12 sites: 1 silent, 11 healthy". */
export function describeCounts({ counts, sites }: FleetStatus): string {
  const parts = siteStates.filter((state) => counts[state] > 0).map((state) => `${counts[state]} ${state}`);
  return `${count(sites.length, 'site')}${parts.length > 0 ? ': ' : ''}${parts.join(', ')}`;
}
