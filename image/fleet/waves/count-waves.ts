/** Assigns sites to the waves of a rollout, and counts how they have fared. Pure. */
import type { Problem } from '../../../runtime/base/problems/problem.ts';
import { findRegressions } from '../../../runtime/components/problems/regressions.ts';
import {
  hashOfSite,
  isInAudience,
  type NamedSite,
} from '../../../runtime/machine/updates/source/choose-update.ts';
import type { Audience, WaveRollout } from '../../../runtime/machine/updates/source/wave-rollout.ts';

/**
 * A site's state with regard to one version. `healthy`: all machines run it. `pending`: the site can still
 * take it. `held`: the site has paused or pinned its updates. `unhealthy`: a critical problem, or a new
 * problem of health. `broken`: something that worked before the update is down.
 */
export type Outcome = 'healthy' | 'pending' | 'held' | 'unhealthy' | 'broken' | 'fellBack' | 'silent';

export interface WaveSite extends NamedSite {
  readonly clusterId: string;
  readonly outcome: Outcome;
  readonly reportedAtMilliseconds: number;
  /** Whether the report is fresh, and all machines are online and have finished the update. */
  readonly isUpdated: boolean;
  /** The problems of its health. Each subject is a hash of the site and the real subject. */
  readonly problems: readonly Pick<Problem, 'subject' | 'severity'>[];
  /** `broken`: it suffers from an earlier version. `exposed`: it only runs a withdrawn one. */
  readonly need: 'broken' | 'exposed' | null;
}

export interface WaveObservation {
  /** The sites that have a valid report, and run an image for which the version is published. */
  readonly sites: readonly WaveSite[];
  /** The number of reports that could not be downloaded. This says nothing about their sites. */
  readonly unreadCount: number;
  readonly nowMilliseconds: number;
}

export type Tally = Record<Outcome | 'total', number>;

export function audienceOf({ waves, labels, canaries, urgent }: WaveRollout, wave: number): Audience {
  return { share: (waves[wave] ?? 0) / 100, labels, canaries, ...(urgent && { urgent }) };
}

/** Returns the sites that each wave adds, without those that do not count. */
export function splitWaves(
  rollout: WaveRollout,
  sites: readonly WaveSite[],
): readonly (readonly WaveSite[])[] {
  const [excused, accepted] = [new Set(rollout.excused), new Set(rollout.accepted)];
  const counted = sites.filter((site) => {
    const hash = hashOfSite(site);
    return !accepted.has(hash) && (!excused.has(hash) || site.outcome === 'fellBack');
  });
  const audiences = rollout.waves.map((_, wave) => audienceOf(rollout, wave));
  const byWave = Map.groupBy(
    counted.map((site) => withRegressions(rollout, site)),
    (site) =>
      audiences.findIndex((audience) =>
        isInAudience({ clusterId: site.clusterId, site }, rollout.version, audience),
      ),
  );
  return audiences.map((_, wave) => byWave.get(wave) ?? []);
}

/** Counts each wave. A site whose report has vanished counts as silent in the current wave. */
export function countWaves(rollout: WaveRollout, { sites, unreadCount }: WaveObservation): readonly Tally[] {
  const waves = splitWaves(rollout, sites);
  const lost = Math.max(0, rollout.siteCount - waves.slice(0, rollout.wave + 1).flat().length);
  const unread = Math.min(lost, unreadCount);
  return waves.map((members, wave) => {
    const tally = {
      total: members.length,
      healthy: 0,
      pending: 0,
      held: 0,
      unhealthy: 0,
      broken: 0,
      fellBack: 0,
      silent: 0,
    };
    for (const { outcome } of members) tally[outcome] += 1;
    if (wave !== rollout.wave) return tally;
    const { total, pending, silent } = tally;
    return { ...tally, total: total + lost, pending: pending + unread, silent: silent + lost - unread };
  });
}

export function hasFailed({ outcome }: WaveSite): boolean {
  return outcome === 'fellBack' || outcome === 'silent' || outcome === 'broken';
}

/** Compares a site that has finished its update with its state before the wave. */
function withRegressions({ before = {} }: WaveRollout, site: WaveSite): WaveSite {
  const worse = site.isUpdated ? findRegressions(before, site.problems) : [];
  if (worse.length === 0) return site;
  const isBroken = worse.some(({ severity }) => severity === 'critical');
  return { ...site, outcome: isBroken ? 'broken' : 'unhealthy' };
}
