/** Turns reports into the facts by which a rollout decides. Pure. */
import { compareVersions } from '../../../runtime/base/version-order.ts';
import type { Report } from '../../../runtime/components/fleet/format/report.ts';
import type { ChannelIndex } from '../../../runtime/machine/updates/source/channel-index.ts';
import { isSameImage } from '../change-index.ts';
import type { Readings } from '../reports/read-reports.ts';
import { assessSite, type SiteState } from '../status/assess-site.ts';
import type { Outcome, WaveObservation } from './count-waves.ts';

type System = NonNullable<Report['machines'][number]['system']>;

export function observeSites(
  { readings, nowMilliseconds }: Pick<Readings, 'readings' | 'nowMilliseconds'>,
  index: ChannelIndex,
  version: string,
): WaveObservation {
  const entries = index.versions.filter((entry) => entry.version === version);
  const sites = readings.flatMap((reading) => {
    const { name, state, report } = assessSite(reading, nowMilliseconds);
    if (report === null) return [];
    const { labels, clusterId, time, machines, updates } = report;
    const known = machines.flatMap(({ system }) => system ?? []);
    const systems = known.filter((system) => entries.some((entry) => isSameImage(entry, system)));
    // A cluster without a quorum cannot tell its channel, and perhaps not its images.
    const isAddressed =
      updates === null
        ? systems.length > 0 || (known.length === 0 && !report.hasQuorum)
        : systems.length > 0 && updates.channel === index.channel;
    if (!isAddressed) return [];
    // The labels are the report's, because the site chooses its updates by these.
    return [
      {
        name,
        labels,
        clusterId,
        reportedAtMilliseconds: time,
        outcome: outcomeOf(report, state, systems, version),
      },
    ];
  });
  return { sites, nowMilliseconds, unreadCount: readings.filter(({ kind }) => kind === 'unread').length };
}

function outcomeOf(
  { updates, machines }: Report,
  state: SiteState,
  systems: readonly System[],
  version: string,
): Outcome {
  if (updates?.failures.some((failure) => failure.version === version)) return 'fellBack';
  if (state === 'silent') return 'silent';
  if (state === 'critical' || updates === null || machines.some(({ isOnline }) => !isOnline))
    return 'unhealthy';
  if (systems.every((system) => system.version === version && system.state === 'good')) return 'healthy';
  const isHeld =
    updates.paused ||
    (updates.pin !== null && compareVersions(updates.pin, version) < 0) ||
    updates.skipped.some((skipped) => skipped.version === version) ||
    systems.some((system) => compareVersions(system.version, version) > 0);
  return isHeld ? 'held' : 'pending';
}
