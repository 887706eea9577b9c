/** Turns reports into the facts by which a rollout decides. Pure. */

import { compareVersions } from '../../../runtime/base/version-order.ts';
import type { Report } from '../../../runtime/components/fleet/format/report.ts';
import type { ChannelIndex } from '../../../runtime/machine/updates/source/channel-index.ts';
import { hashOfSite } from '../../../runtime/machine/updates/source/choose-update.ts';
import type { Readings } from '../reports/read-reports.ts';
import { isSameImage } from '../source/change-index.ts';
import { assessSite, type SiteState } from '../status/assess-site.ts';
import type { Outcome, WaveObservation, WaveSite } from './count-waves.ts';

type System = NonNullable<Report['machines'][number]['system']>;

export function observeSites(
  { readings, nowMilliseconds }: Pick<Readings, 'readings' | 'nowMilliseconds'>,
  index: ChannelIndex,
  version: string,
): WaveObservation {
  const entries = index.versions.filter((entry) => entry.version === version);
  const sites = readings.flatMap((reading) => {
    const { name, state, report } = assessSite(reading, nowMilliseconds);
    if (report === null || state === 'closed') return [];
    const { labels, clusterId, time, machines, updates } = report;
    const known = machines.flatMap(({ system }) => system ?? []);
    const systems = known.filter((system) => entries.some((entry) => isSameImage(entry, system)));
    // A cluster without a quorum cannot tell its channel, and perhaps not its images.
    const isAddressed =
      updates === null
        ? systems.length > 0 || (known.length === 0 && !report.hasQuorum)
        : systems.length > 0 && updates.channel === index.channel;
    if (!isAddressed) return [];
    const outcome = outcomeOf(report, state, systems, version);
    const isReporting = outcome === 'healthy' || outcome === 'unhealthy';
    // The labels are the report's, because the site chooses its updates by these.
    return [
      {
        name,
        labels,
        clusterId,
        reportedAtMilliseconds: time,
        outcome,
        isUpdated: isReporting && isWhole(report) && hasFinished(report, systems, version),
        problems: healthOf(report),
        need:
          outcome === 'silent' || isHeld(report, systems, version) ? null : needOf(report, systems, index),
      },
    ];
  });
  return { sites, nowMilliseconds, unreadCount: readings.filter(({ kind }) => kind === 'unread').length };
}

function outcomeOf(report: Report, state: SiteState, systems: readonly System[], version: string): Outcome {
  const trial = trialOf(report, systems, version);
  const hasFailed = report.updates?.failures.some((failure) => failure.version === version);
  if (hasFailed || trial === 'undone' || trial === 'stopped') return 'fellBack';
  if (state === 'silent') return 'silent';
  if (state === 'critical' || !isWhole(report)) return 'unhealthy';
  if (hasFinished(report, systems, version)) return 'healthy';
  return isHeld(report, systems, version) ? 'held' : 'pending';
}

function isWhole({ updates, machines }: Report): boolean {
  return updates !== null && machines.every(({ isOnline }) => isOnline);
}

/** An image without manifests has no trial of its application. */
function hasFinished(report: Report, systems: readonly System[], version: string): boolean {
  const hasPassed = (trialOf(report, systems, version) ?? 'passed') === 'passed';
  return hasPassed && systems.every((system) => system.version === version && system.state === 'good');
}

function trialOf({ releases }: Report, systems: readonly System[], version: string): string | undefined {
  return releases?.find(({ origin }) => systems.some(({ name }) => origin === `${name} ${version}`))?.outcome;
}

function isHeld({ updates }: Report, systems: readonly System[], version: string): boolean {
  return (
    updates === null ||
    updates.paused ||
    (updates.pin !== null && compareVersions(updates.pin, version) < 0) ||
    updates.skipped.some((skipped) => skipped.version === version) ||
    systems.some((system) => compareVersions(system.version, version) > 0)
  );
}

export function healthOf({ site, clusterId, problems }: Report): WaveSite['problems'] {
  const found = problems.filter(({ isHealth, isOfUplink }) => isHealth && !isOfUplink);
  return found.map(({ subject, severity }) => ({
    subject: hashOfSite({ name: `${site} ${subject}`, clusterId }),
    severity: severity === 'info' ? 'warning' : severity,
  }));
}

/** A report without verdicts shows no need, so its site gets a version by its wave or as a canary. */
function needOf(
  report: Report,
  systems: readonly System[],
  { withdrawn, rollouts = [] }: ChannelIndex,
): WaveSite['need'] {
  if (report.releases === undefined) return null;
  const runs = (version: string): boolean => systems.some((system) => system.version === version);
  const isSuspect =
    withdrawn.some(runs) || rollouts.some(({ version, state }) => state === 'paused' && runs(version));
  const isStopped = systems.some(({ version }) => trialOf(report, systems, version) === 'stopped');
  if (
    isStopped ||
    (isSuspect && report.problems.some(({ isHealth, severity }) => isHealth && severity !== 'info'))
  )
    return 'broken';
  return withdrawn.some(runs) ? 'exposed' : null;
}
