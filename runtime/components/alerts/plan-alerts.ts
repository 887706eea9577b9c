/** Decides when an alert begins, changes and ends. Pure. */

import { bySeverity, delayOf, type Problem } from '../../base/problems/problem.ts';
import { advanceSightings, type Sightings } from '../problems/sightings.ts';
import { type Alert, alertOf } from './alert.ts';

export interface Observation {
  readonly problems: readonly Problem[];
  /** Whether a problem may neither begin nor end now. */
  readonly isHeld: (problem: Problem) => boolean;
  /** The offline machines. The problems that their loss explains are held, but only for a while. */
  readonly loss?: { readonly machines: readonly string[]; readonly explains: (problem: Problem) => boolean };
}

export interface AlertsPlan {
  readonly alerts: readonly Alert[];
  readonly sightings: Sightings;
  /** For how long the severities and texts of firing alerts have been out of date. It is never stored. */
  readonly changes: Sightings;
}

export interface Times {
  readonly elapsedSeconds: number;
  readonly wallNow: number;
  readonly delaySeconds: number;
}

/** A problem that returns within this time has not ended. */
const calmSeconds = 60;
/** By this time after the loss of a machine, the cluster has replaced the pods and copies that it can. */
const repairSeconds = 1_800;
/** A text is replaced when it has been out of date for this long, because each change is a write. */
const staleTextSeconds = 600;
/** So that the list fits into a ConfigMap. Applications cannot use the room of the machines' alerts. */
const maxFiring = 150;
const maxFiringApplications = 100;
const maxResolved = 50;

export function planAlerts(before: AlertsPlan, observation: Observation, times: Times): AlertsPlan {
  const { wallNow, delaySeconds } = times;
  const { problems, loss } = observation;
  const firing = before.alerts.filter(({ endsAt }) => endsAt === null);
  const losses = loss?.machines.map((name) => `loss of ${name}`) ?? [];
  const isRepairing = losses.some((key) => !before.sightings.get(key)?.isDue);
  const isHeld = (one: Problem) => observation.isHeld(one) || (isRepairing && loss?.explains(one));
  const present = problems.filter((one) => !isHeld(one)).sort(bySeverity);
  // A stored alert may have no sighting.
  const kept = firing.filter((alert) => isHeld(alert) || !before.sightings.has(alert.key));
  const maxCalmSeconds = Math.min(delaySeconds, calmSeconds);
  const delays = new Map([
    ...losses.map((key) => [key, repairSeconds] as const),
    ...present.map((one) => [one.key, alertDelayOf(one, delaySeconds)] as const),
    ...kept.map(({ key }) => [key, 0] as const),
  ]);
  const sightings = advanceSightings(before.sightings, { ...times, delays, maxCalmSeconds });
  const ended = firing
    .filter(({ key }) => !sightings.has(key))
    .map((alert) => resolve(alert, wallNow - maxCalmSeconds * 1000, present));
  const { alerts, changes } = revise(
    firing.filter(({ key }) => sightings.has(key)),
    present,
    before.changes,
    times,
  );
  const lasting = new Map(alerts.map((alert) => [alert.key, alert]));
  for (const problem of present) {
    const limit = problem.namespace === '' ? maxFiring : maxFiringApplications;
    if (lasting.has(problem.key) || lasting.size >= limit) continue;
    const { isDue, since = wallNow } = sightings.get(problem.key) ?? {};
    const isSilent = firing.some((alert) => explains(problem, alert));
    if (isSilent || isDue)
      lasting.set(problem.key, { ...alertOf(problem, Math.min(since, problem.since ?? since)), isSilent });
  }
  const resolved = [...before.alerts.filter(({ endsAt }) => endsAt !== null), ...ended];
  return { alerts: [...resolved.slice(-maxResolved), ...lasting.values()], sightings, changes };
}

/** A rollout may take longer than the setting without being stuck. */
function alertDelayOf(problem: Problem, delaySeconds: number): number {
  const usual = delaySeconds * (problem.namespace === '' ? 1 : 2);
  return problem.code === 'RolloutStuck' ? Math.max(usual, delayOf(problem)) : usual;
}

/** Brings firing alerts up to date. Only a new severity is worth another message. */
function revise(firing: readonly Alert[], present: readonly Problem[], before: Sightings, times: Times) {
  const byKey = new Map(present.toReversed().map((one) => [one.key, one]));
  const delays = new Map<string, number>();
  const drafts = firing.map((alert) => {
    const { key, nodes, isSilent, told } = alert;
    // The nodes stay, because they are a label, by which Alertmanager tells alerts apart.
    const next = { ...alertOf(byKey.get(key) ?? alert, alert.startsAt), nodes, isSilent };
    const isNews = next.severity !== alert.severity;
    const change = `${next.severity} ${key}`;
    if (isNews) delays.set(change, Math.min(times.delaySeconds, calmSeconds));
    else if (contentOf(next) !== contentOf(alert)) delays.set(change, staleTextSeconds);
    return { alert, change, next: isNews ? next : { ...next, told } };
  });
  const changes = advanceSightings(before, { ...times, delays, maxCalmSeconds: 0 });
  return {
    alerts: drafts.map(({ alert, change, next }) => (changes.get(change)?.isDue ? next : alert)),
    changes: new Map([...changes].filter(([, { isDue }]) => !isDue)),
  };
}

function contentOf({ code, title, advice, command }: Alert): string {
  return [code, title, advice, command].join('\n');
}

/** The advice is no longer needed. A machine that has returned says instead why it was away. */
function resolve(alert: Alert, time: number, present: readonly Problem[]): Alert {
  const { title: advice = '', command = '' } = present.find((problem) => explains(problem, alert)) ?? {};
  return { ...alert, advice, command, endsAt: Math.max(alert.startsAt, Math.round(time)) };
}

function explains(problem: Problem, alert: Alert): boolean {
  return (
    problem.kind === 'UnplannedRestart' &&
    alert.kind === 'MachineOffline' &&
    problem.nodes[0] === alert.nodes[0]
  );
}
