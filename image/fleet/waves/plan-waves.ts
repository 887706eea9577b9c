/** Decides the next state of a rollout: wait, open the next wave, pause or finish. Pure. */
import type { WaveRollout } from '../../../runtime/machine/updates/source/wave-rollout.ts';
import {
  countWaves,
  hasFailed,
  hashOf,
  splitWaves,
  type Tally,
  type WaveObservation,
  type WaveSite,
} from './count-waves.ts';

export type WaveRules = Pick<
  WaveRollout,
  'waves' | 'labels' | 'canaries' | 'minHealthyPercent' | 'maxFailedPercent' | 'soakMinutes'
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
  if (current.healthy < needed || isMostlySilent(rollout, observation))
    return { ...rollout, healthySince: null };
  const healthySince = rollout.healthySince ?? new Date(nowMilliseconds).toISOString();
  const soakEnd = Date.parse(healthySince) + soakMinutes * 60_000;
  // Only a report from after the soak time shows that its site has lasted that long.
  const lasting = splitWaves(rollout, sites)[wave]!.filter(
    ({ outcome, reportedAtMilliseconds }) => outcome === 'healthy' && reportedAtMilliseconds >= soakEnd,
  );
  if (soakMinutes > 0 && lasting.length < needed) return { ...rollout, healthySince };
  return wave === waves.length - 1
    ? { ...rollout, state: 'done', healthySince: null, siteCount: 0, excused: [], accepted: [] }
    : openWave(rollout, wave + 1, sites);
}

/** Continues a paused rollout. The sites that have failed so far no longer count. */
export function resumeWaves(rollout: WaveRollout, sites: readonly WaveSite[]): WaveRollout {
  const offered = splitWaves(rollout, sites)
    .slice(0, rollout.wave + 1)
    .flat();
  const failed = offered.filter(hasFailed).map(hashOf);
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
  const unable = added.filter(({ outcome }) => ['silent', 'held', 'unhealthy'].includes(outcome));
  const opened = {
    ...rollout,
    wave,
    healthySince: null,
    siteCount: waves.slice(0, wave + 1).flat().length - unable.length,
    excused: [...rollout.excused, ...unable.map(hashOf)],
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
  const sum = (key: keyof Tally): number => tallies.reduce((all, tally) => all + tally[key], 0);
  if ((sum('fellBack') + sum('silent')) * 100 <= sum('total') * maxFailedPercent) return null;
  return `In ${name}, ${sum('fellBack')} of ${sum('total')} sites fell back and ${sum('silent')} went silent. The limit is ${maxFailedPercent} %.`;
}
