/** Decides when a claim is handed over, and which pods its gate admits. Pure. */
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { type Gate, revisionIn } from '../../../kubernetes/controllers/volumes/handover-gate.ts';
import { writtenClaims } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { hasEnded, idOf, ownerOf } from '../../problems/application-problems.ts';
import type { Handover, Revisions } from './record.ts';

export const subjectOfPod = (pod: Pod): string => idOf(ownerOf(pod));
export const isPlaced = (pod: Pod): boolean => Boolean(pod.spec?.nodeName);
export const uidOf = (pod: Pod): string => pod.metadata?.uid ?? '';
export const claimsOfPod = (pod: Pod): readonly string[] => writtenClaims({ ...pod, kind: 'Pod' });

function isTaskPod(pod: Pod): boolean {
  return ['Job', 'Pod'].includes(ownerOf(pod).kind);
}

/** Whether a pod with this template ran before the release. */
export function isOld(pod: Pod, revisions: Revisions): boolean {
  return revisions[subjectOfPod(pod)]?.includes(revisionIn(pod.metadata?.labels)) === true;
}

export function revisionsOf(pods: readonly Pod[]): Revisions {
  const known = pods.filter((pod) => isPlaced(pod) && revisionIn(pod.metadata?.labels) !== '');
  return Object.fromEntries(
    [...Map.groupBy(known, subjectOfPod)].map(([subject, own]) => [
      subject,
      [...new Set(own.map((pod) => revisionIn(pod.metadata?.labels)))].sort(),
    ]),
  );
}

/**
 * `copy`: nobody writes. `share`: others go on writing. `contested`: the same, unless the cluster is just
 * about to stop them. `missed`: a new program has passed the gate already.
 * @param writers the pods that write to the claim, or wait to
 */
export function nextStep({ writers: changed }: Handover, writers: readonly Pod[], revisions: Revisions) {
  const living = writers.filter((pod) => !hasEnded(pod));
  const placed = living.filter(isPlaced);
  const isNew = (pod: Pod): boolean => !isOld(pod, revisions) && !pod.metadata?.deletionTimestamp;
  if (placed.some((pod) => isNew(pod) && !isTaskPod(pod) && changed.includes(subjectOfPod(pod))))
    return 'missed';
  const waiting = living.filter((pod) => !isPlaced(pod) && isNew(pod));
  if (waiting.length === 0 || placed.some((pod) => pod.metadata?.deletionTimestamp)) return 'wait';
  if (placed.length === 0) return 'copy';
  const mayEnd = waiting.some(isTaskPod) || placed.some((pod) => changed.includes(subjectOfPod(pod)));
  return mayEnd ? 'contested' : 'share';
}

/**
 * After the handover, the replaced programs stay out. So do all earlier ones, while a task has left its work
 * unfinished.
 */
export function planGate(
  { done }: Handover,
  tasks: readonly Pod[],
  revisions: Revisions,
): Omit<Gate, 'owner'> | null {
  const all = Object.values(revisions).flat();
  if (done === null) return { admits: 'only', revisions: all };
  if (done.isShared) return null;
  const isUnfinished = [...Map.groupBy(tasks, subjectOfPod).values()].some((own) =>
    own.every(({ status }) => status?.phase !== 'Succeeded'),
  );
  const retired = [...new Set([...(isUnfinished ? all : []), ...Object.values(done.retired).flat()])];
  return retired.length > 0 ? { admits: 'except', revisions: retired } : null;
}
