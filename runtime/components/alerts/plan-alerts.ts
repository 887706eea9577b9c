/** Decides when an alert begins and ends. Pure. */
import { bySeverity, type Problem } from '../../base/problems/problem.ts';
import { type Alert, alertOf } from './alert.ts';

export interface Observation {
  readonly problems: readonly Problem[];
  /** Whether a problem may neither begin nor end now. */
  readonly isHeld: (problem: Problem) => boolean;
}

export interface AlertsPlan {
  readonly alerts: readonly Alert[];
  /** When each problem was seen, in monotonic milliseconds. It is never stored. */
  readonly sightings: ReadonlyMap<string, { readonly first: number; readonly last: number }>;
}

export interface Times {
  readonly now: number;
  readonly wallNow: number;
  readonly delayMilliseconds: number;
}

/** A problem that returns within this time has not ended. */
const maxCalmMilliseconds = 60_000;
/** So that the list fits into a ConfigMap. Applications cannot use the room of the machines' alerts. */
const maxFiring = 150;
const maxFiringApplications = 100;
const maxResolved = 50;

export function planAlerts(before: AlertsPlan, { problems, isHeld }: Observation, times: Times): AlertsPlan {
  const { now, wallNow, delayMilliseconds } = times;
  const calmMilliseconds = Math.min(delayMilliseconds, maxCalmMilliseconds);
  const sightings = new Map(before.sightings);
  const see = (key: string) => sightings.set(key, { first: sightings.get(key)?.first ?? now, last: now });
  const firing = before.alerts.filter(({ endsAt }) => endsAt === null);
  const present = problems.filter((problem) => !isHeld(problem)).sort(bySeverity);
  for (const { key } of present) see(key);
  // An alert without a sighting was taken over from another node.
  for (const alert of firing) if (isHeld(alert) || !sightings.has(alert.key)) see(alert.key);
  const ended = firing.flatMap((alert) => {
    const calm = now - (sightings.get(alert.key)?.last ?? now);
    return calm < calmMilliseconds ? [] : resolve(alert, wallNow - calm, present);
  });
  for (const [key, { last }] of sightings) if (now - last >= calmMilliseconds) sightings.delete(key);

  const lasting = new Map(firing.filter(({ key }) => sightings.has(key)).map((alert) => [alert.key, alert]));
  for (const problem of present) {
    const isApplication = problem.namespace !== '';
    if (lasting.has(problem.key) || lasting.size >= (isApplication ? maxFiringApplications : maxFiring))
      continue;
    const age = now - (sightings.get(problem.key)?.first ?? now);
    const isSilent = firing.some((alert) => explains(problem, alert));
    if (isSilent || age >= delayMilliseconds * (isApplication ? 2 : 1))
      lasting.set(problem.key, { ...alertOf(problem, wallNow - age), isSilent });
  }
  const resolved = [...before.alerts.filter(({ endsAt }) => endsAt !== null), ...ended];
  return { alerts: [...resolved.slice(-maxResolved), ...lasting.values()], sightings };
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
