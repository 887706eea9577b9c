/**
 * Finds out whether a task has changed data that no handover covers. It has not if it has talked only to pods
 * with claims, and neither their files nor its own have changed since the release began.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ListContext } from '../apply/manifests-keeper.ts';
import { readFingerprints } from '../handover/fingerprints.ts';
import { claimsOfPod, subjectOfPod, uidOf } from '../handover/plan-gate.ts';
import type { ReleaseData } from '../handover/record.ts';
import { hasRun } from '../handover/served.ts';
import { waitingServices } from '../handover/waiting-services.ts';
import type { WatchedPods } from '../handover/watched-pods.ts';
import { appliedRelease, type TrialState, unprovenOf } from '../state/state.ts';
import type { Assessment } from '../trial/assess-release.ts';
import { withData } from '../trial/outcomes.ts';

interface Evidence {
  readonly context: ListContext;
  readonly pods: WatchedPods;
}

/** Returns the tasks that forbid an undo, and the state with those that are known not to. */
export async function judgeTasks(
  evidence: Evidence,
  state: TrialState,
  objects: readonly ApiObject[],
  { changingTask, runningTask, runningTasks, ranTasks, isHeldByHooks }: Assessment,
): Promise<Pick<Assessment, 'changingTask' | 'runningTask'> & { readonly judged: TrialState }> {
  const watch = unprovenOf(state)?.watch;
  const { data, barrier, rules } = appliedRelease(state);
  if (data === undefined || barrier !== null || rules.undo === 'always')
    return { changingTask, runningTask, judged: state };
  // While the old programs run beside a failed hook, an undo shows them nothing new.
  const excusesFailure = !watch || (isHeldByHooks && waitingServices(objects, watch.changed).length === 0);
  const harmless = [...data.harmless];
  for (const { subject, hasSucceeded, hasEnded } of ranTasks) {
    if (harmless.includes(subject) || (!hasSucceeded && excusesFailure)) continue;
    if (!(await isHarmless(evidence, subject, data, false)))
      return { changingTask: subject, runningTask, judged: state };
    if (hasEnded) harmless.push(subject);
  }
  const [only, second] = runningTasks;
  const isCovered = data.handovers.some(({ writers, done }) => done && writers.includes(only ?? ''));
  const mayEnd = only && !second && isCovered && (await isHarmless(evidence, only, data, true));
  return {
    changingTask: null,
    runningTask: mayEnd ? null : runningTask,
    judged: withData(state, { ...data, harmless }),
  };
}

/** @param isRunning such a task must have talked to nobody, because it may write through a connection next */
async function isHarmless(
  { context, pods: watched }: Evidence,
  task: string,
  { start, handovers }: ReleaseData,
  isRunning: boolean,
): Promise<boolean> {
  const pods = watched.all();
  const own = pods.filter((pod) => subjectOfPod(pod) === task && !start?.earlier.includes(uidOf(pod)));
  if (start === null || own.length === 0) return false;
  const reached = new Set<string>();
  for (const pod of own.filter(hasRun)) {
    const contacts = await context.site.contactsOf(pod);
    if (contacts === null || (isRunning && contacts.called.length > 0)) return false;
    // A claim can also hold the socket of a database, whose files are on another claim.
    const sharers = pods.filter((other) => claimsOfPod(other).some((one) => claimsOfPod(pod).includes(one)));
    for (const claim of sharers.flatMap(claimsOfPod))
      if (!handovers.some((one) => one.claim === claim && one.done)) reached.add(claim);
    for (const address of contacts.called) {
      const peers = pods.filter(
        ({ spec, status }) => !spec?.hostNetwork && status?.podIPs?.some(({ ip }) => ip === address),
      );
      // A pod without a claim may pass writes on, as a proxy does.
      if (!peers.some((peer) => claimsOfPod(peer).length > 0)) return false;
      for (const claim of peers.flatMap(claimsOfPod)) reached.add(claim);
    }
  }
  const fingerprints = await readFingerprints(context, [...reached], { question: 'lastCommit' });
  return [...fingerprints].every(([claim, text]) => text !== null && text === start.fingerprints[claim]);
}
