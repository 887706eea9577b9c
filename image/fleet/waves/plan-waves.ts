/** Decides the next state of a rollout: wait, open the next wave, pause or finish. Pure. */

import { baselineOf } from '../../../runtime/components/problems/regressions.ts';
import { hashOfSite, hasLabels } from '../../../runtime/machine/updates/source/choose-update.ts';
import type { WaveRollout } from '../../../runtime/machine/updates/source/wave-rollout.ts';
import {
  countWaves,
  hasFailed,
  splitWaves,
  type Tally,
  type WaveObservation,
  type WaveSite,
} from './count-waves.ts';

export type WaveRules = Pick<
  WaveRollout,
  'waves' | 'labels' | 'canaries' | 'urgent' | 'minHealthyPercent' | 'maxFailedPercent' | 'soakMinutes'
>;

export function beginWaves(version: string, rules: WaveRules, sites: readonly WaveSite[]): WaveRollout {
  const progress = { reason: null, wave: 0, healthySince: null, siteCount: 0, excused: [], accepted: [] };
  return openWave(
    { version, ...rules, state: 'running', reportingCount: countReporting(sites), ...progress },
    0,
    sites,
  );
}

export function planWaves(rollout: WaveRollout, observation: WaveObservation): WaveRollout {
  if (rollout.state !== 'running') return rollout;
  const { wave, waves, soakMinutes } = rollout;
  const { sites, nowMilliseconds } = observation;
  const tallies = countWaves(rollout, observation);
  const current = tallies[wave]!;
  // The earlier waves are judged apart from the current one, so that neither dilutes the other's failures.
  const reason =
    explainFailures(rollout, [current], `wave ${wave + 1}`) ??
    explainFailures(rollout, tallies.slice(0, wave), 'the earlier waves');
  if (reason !== null) return { ...rollout, state: 'paused', reason, healthySince: null };
  const needed = neededHealthy(rollout, current);
  if (
    current.healthy < needed ||
    areEarlierUnhealthy(rollout, tallies) ||
    isMostlySilent(rollout, observation)
  )
    return { ...rollout, healthySince: null };
  const healthySince = rollout.healthySince ?? new Date(nowMilliseconds).toISOString();
  const soakEnd = Date.parse(healthySince) + soakMinutes * 60_000;
  // Only a report from after the soak time shows that its site has lasted that long.
  const lasting = splitWaves(rollout, sites)[wave]!.filter(
    ({ outcome, reportedAtMilliseconds }) => outcome === 'healthy' && reportedAtMilliseconds >= soakEnd,
  );
  if (soakMinutes > 0 && lasting.length < needed) return { ...rollout, healthySince };
  return wave === waves.length - 1
    ? { ...rollout, state: 'done', healthySince: null, siteCount: 0, excused: [], accepted: [], before: {} }
    : openWave(rollout, wave + 1, sites);
}

/** A fault can show late, as with a leak, or when customers come. */
export function areEarlierUnhealthy(
  { wave, minHealthyPercent }: WaveRollout,
  tallies: readonly Tally[],
): boolean {
  const sum = sumOf(tallies.slice(0, wave));
  return (sum('unhealthy') + sum('broken')) * 100 > sum('total') * (100 - minHealthyPercent);
}

function sumOf(tallies: readonly Tally[]): (key: keyof Tally) => number {
  return (key) => tallies.reduce((all, tally) => all + tally[key], 0);
}

/**
 * Returns the hashes of the sites that get a version first, as their repair. Sites that still work are
 * limited to a tenth of the fleet, because the repair itself is untried.
 */
export function chooseUrgent({ labels }: WaveRules, all: readonly WaveSite[]): string[] {
  const sites = all.filter((site) => hasLabels(site.labels, labels) && !site.isUpdated);
  const hashesOf = (need: WaveSite['need']) =>
    sites
      .filter((site) => site.need === need)
      .map(hashOfSite)
      .sort();
  return [...hashesOf('broken'), ...hashesOf('exposed').slice(0, Math.ceil(sites.length / 10))];
}

/**
 * Continues a rollout. The sites that have failed so far no longer count. Nor do the unhealthy ones, if the
 * rollout is running and so waits for them.
 */
export function resumeWaves(rollout: WaveRollout, sites: readonly WaveSite[]): WaveRollout {
  const offered = splitWaves(rollout, sites)
    .slice(0, rollout.wave + 1)
    .flat();
  const failed = offered
    .filter((site) => hasFailed(site) || (rollout.state === 'running' && site.outcome === 'unhealthy'))
    .map(hashOfSite);
  const accepted = [...rollout.accepted, ...failed];
  return { ...rollout, state: 'running', reason: null, accepted, siteCount: offered.length - failed.length };
}

/** No wave may begin in this state, because waves would look empty and be skipped. */
export function isMostlySilent(
  { reportingCount }: WaveRollout,
  { sites, unreadCount }: WaveObservation,
): boolean {
  return 2 * countReporting(sites) < Math.max(reportingCount, sites.length + unreadCount);
}

function countReporting(sites: readonly WaveSite[]): number {
  return sites.filter(({ outcome }) => outcome !== 'silent').length;
}

export function neededHealthy({ minHealthyPercent }: WaveRules, { total }: Tally): number {
  return Math.ceil((total * minHealthyPercent) / 100);
}

/** Skips a wave without a site that can update, because waiting for that wave would prove nothing. */
function openWave(rollout: WaveRollout, wave: number, sites: readonly WaveSite[]): WaveRollout {
  const waves = splitWaves(rollout, sites);
  const added = waves[wave]!;
  // A broken site that was chosen to be first must show that the version repairs it.
  const isChosen = ({ name, need }: WaveSite): boolean =>
    rollout.canaries.includes(name) || (wave === 0 && need === 'broken');
  const unable = added.filter((site) =>
    site.outcome === 'unhealthy' ? !isChosen(site) : site.outcome === 'silent' || site.outcome === 'held',
  );
  const problems = added.flatMap((site) => (unable.includes(site) ? [] : site.problems));
  const opened = {
    ...rollout,
    wave,
    healthySince: null,
    before: { ...rollout.before, ...baselineOf(problems) },
    siteCount: waves.slice(0, wave + 1).flat().length - unable.length,
    excused: [...rollout.excused, ...unable.map(hashOfSite)],
  };
  return unable.length === added.length && wave < waves.length - 1
    ? openWave(opened, wave + 1, sites)
    : opened;
}

/** Returns null if the failures are within the limit. */
function explainFailures(
  { maxFailedPercent }: WaveRules,
  tallies: readonly Tally[],
  name: string,
): string | null {
  const sum = sumOf(tallies);
  if ((sum('fellBack') + sum('broken') + sum('silent')) * 100 <= sum('total') * maxFailedPercent) return null;
  return `In ${name}, ${sum('fellBack')} of ${sum('total')} sites rolled back, ${sum('broken')} broke after their update, and ${sum('silent')} went silent. The limit is ${maxFailedPercent} %.`;
}
