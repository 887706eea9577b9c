/**
 * Decides which sites must still wait for a change. The waves themselves are those of images. It writes
 * nothing.
 */
import { isInAudience } from '../../../../runtime/machine/updates/source/choose-update.ts';
import type { WaveRollout } from '../../../../runtime/machine/updates/source/wave-rollout.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { Readings } from '../../reports/read-reports.ts';
import { assessSite, trialOf } from '../../status/assess-site.ts';
import { audienceOf, type Outcome, type WaveObservation, type WaveSite } from '../../waves/count-waves.ts';
import { healthOf } from '../../waves/observe-sites.ts';
import { planWaves, resumeWaves, type WaveRules } from '../../waves/plan-waves.ts';
import { beginChecked, withRules } from '../../waves/step-rollout.ts';
import type { SiteEntry } from '../fleet-directory.ts';
import type { Comparison } from '../publish/compare-site.ts';
import { nameSites } from '../publish/guards.ts';
import type { StoredRollout } from './stored-rollout.ts';

export interface WavesRequest {
  /** The rules that the user has typed. Any of them asks for waves. */
  readonly rules: Partial<WaveRules>;
  readonly action: 'step' | 'resume' | 'restart' | 'allAtOnce';
}

interface Facts {
  readonly stored: StoredRollout | null;
  readonly compared: readonly Comparison[];
  /** The revision that this run publishes. */
  readonly revision: number;
  readonly read: (sites: SiteEntry[]) => Promise<Readings>;
}

export interface RevisionStep {
  /** The new state; null if no rollout is under way. */
  readonly stored: StoredRollout | null;
  /** Null if the change goes to all sites at once. */
  readonly observation: WaveObservation | null;
  readonly held: ReadonlySet<Comparison>;
}

const choices = 'add --restart to begin again with the first wave, or --all-at-once to publish for all sites';

/** Returns the sites whose changes were accepted when the open rollout began. */
export function acceptedSites(
  stored: StoredRollout | null,
  compared: readonly Comparison[],
): ReadonlySet<Comparison> {
  const digests = new Map(stored?.rollout.state === 'done' ? [] : stored?.digests);
  // An old state, which the bucket could bring back, says nothing about later revisions.
  return new Set(
    compared.filter(
      ({ site, digest, source }) => digests.get(site.name) === digest && source.revision < stored!.revision,
    ),
  );
}

/** @throws BuildError */
export async function stepRevision({ rules, action }: WavesRequest, facts: Facts): Promise<RevisionStep> {
  const { stored, compared, revision } = facts;
  const open = stored?.rollout.state === 'done' ? null : stored;
  const changed = compared.filter(({ isRelease }) => isRelease);
  if (action === 'step' || action === 'resume') {
    if (changed.length > 0) requireState(facts);
    const digests = new Map(open?.digests);
    const others = compared.filter(({ site, digest, isRelease }) =>
      digests.has(site.name) ? digests.get(site.name) !== digest : isRelease,
    );
    if (open !== null && others.length === 0) {
      const observation = await observe(
        compared.filter(({ site }) => digests.has(site.name)),
        facts,
      );
      const current = withRules(open.rollout, rules);
      const rollout =
        action === 'resume' ? resumeWaves(current, observation.sites) : planWaves(current, observation);
      // A site whose file has vanished is not new, and waits too.
      const lost = compared.filter(({ site, found }) => found === 0 && digests.has(site.name));
      return { stored: { ...open, rollout }, observation, held: heldBy(rollout, [...changed, ...lost]) };
    }
    // In its last wave, a rollout holds nothing back that the next change could release.
    if (open !== null && open.rollout.wave < open.rollout.waves.length - 1)
      refuse(
        `The rollout of revision ${open.revision} is ${open.rollout.state}, and your files differ from it for ${nameSites(others.map(({ site }) => site.name))}. Finish it with its own files, or ${choices}.`,
      );
    if (action === 'resume') refuse('These files have no rollout to resume.');
  }
  if (changed.length === 0 || (action !== 'restart' && Object.keys(rules).length === 0))
    return {
      stored: open && { ...open, rollout: { ...open.rollout, state: 'done' } },
      observation: null,
      held: new Set(),
    };
  const observation = await observe(changed, facts);
  const rollout = beginChecked(`revision ${revision}`, rules, observation, {
    canary: 'have changes',
    noSite: 'None of the changed sites reports as healthy. Name one with --canary, or use --all-at-once',
  });
  const digests = changed.map(({ site, digest }): [string, string] => [site.name, digest]);
  return { stored: { revision, rollout, digests }, observation, held: heldBy(rollout, changed) };
}

/** The newest configuration names its rollout, so that a lost state cannot release a change to all sites. */
function requireState({ stored, compared }: Facts): void {
  const { rollout = 0 } = compared.reduce((newest, one) =>
    one.source.revision > newest.source.revision ? one : newest,
  ).source;
  if (rollout > (stored?.revision ?? 0))
    refuse(
      `The state of the rollout of revision ${rollout} is lost, or its signer is withdrawn: ${choices}.`,
    );
}

async function observe(targets: readonly Comparison[], { read }: Facts): Promise<WaveObservation> {
  const readings = await read(targets.map(({ site }) => site));
  if (readings.clockProblem !== null) refuse(readings.clockProblem);
  return observeRevision(readings, targets);
}

function heldBy(rollout: WaveRollout, changed: readonly Comparison[]): ReadonlySet<Comparison> {
  const audience = audienceOf(rollout, rollout.wave);
  return new Set(
    changed.filter(
      ({ site }) =>
        rollout.state === 'paused' ||
        !isInAudience({ clusterId: site.name, site }, rollout.version, audience),
    ),
  );
}

function refuse(message: string): never {
  throw new BuildError('publish', message);
}

/**
 * Turns reports into the facts by which the rollout of a revision decides. A site's name stands in for its
 * cluster's ID, so that it has a wave without a report, and after a restore.
 * @param targets in the order of the readings
 */
function observeRevision(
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
