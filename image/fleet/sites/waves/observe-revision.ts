/** Turns reports into the facts by which the rollout of a revision decides. Pure. */
import type { Readings } from '../../reports/read-reports.ts';
import { assessSite, trialOf } from '../../status/assess-site.ts';
import type { Outcome, WaveObservation, WaveSite } from '../../waves/count-waves.ts';
import { healthOf } from '../../waves/observe-sites.ts';
import type { Comparison } from '../publish/compare-site.ts';

/**
 * A site's name stands in for its cluster's ID, so that it has a wave without a report, and after a restore.
 * @param targets in the order of the readings
 */
export function observeRevision(
  { readings, nowMilliseconds }: Readings,
  targets: readonly Comparison[],
): WaveObservation {
  const sites = readings.flatMap((reading, index): WaveSite[] => {
    const { name, labels, state, report } = assessSite(reading, nowMilliseconds);
    if (report === null || state === 'closed') return [];
    const { isRelease, source } = targets[index]!;
    const hasArrived = !isRelease && (report.configuration?.revision ?? 0) >= source.revision;
    const isWhole = report.hasQuorum && report.machines.every(({ isOnline }) => isOnline);
    const isSilent = state === 'silent';
    const isUpdated = hasArrived && isWhole && !isSilent && report.configuration?.isApplied === true;
    const trial = trialOf(report);
    const outcomes: readonly (readonly [Outcome, boolean])[] = [
      ['fellBack', hasArrived && ['undoing', 'undone', 'stopped'].includes(trial)],
      ['silent', isSilent],
      ['unhealthy', state === 'critical' || !isWhole],
      ['healthy', isUpdated],
    ];
    const outcome = outcomes.find(([, holds]) => holds)?.[0] ?? 'pending';
    const suffers = trial === 'stopped' || (source.rollout !== undefined && state === 'critical' && isWhole);
    return [
      {
        name,
        labels,
        clusterId: name,
        reportedAtMilliseconds: report.time,
        outcome,
        isUpdated: isUpdated && outcome !== 'fellBack',
        problems: healthOf(report),
        need: suffers && !isSilent ? 'broken' : null,
      },
    ];
  });
  return { sites, nowMilliseconds, unreadCount: readings.filter(({ kind }) => kind === 'unread').length };
}
