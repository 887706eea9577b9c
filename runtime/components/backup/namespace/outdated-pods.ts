/**
 * Finds the pods that have read a Secret or ConfigMap which the restore replaces. With its old password, such
 * a pod could not use the restored database. Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject, PodObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { controllerOf } from '../../../kubernetes/client/machinery/ownership.ts';
import { hasEnded } from '../../../kubernetes/client/machinery/pod-state.ts';
import { referencesOf, titleOf } from '../../manifests/objects/references.ts';
import type { Manifest } from '../../manifests/read/parse/parse-manifests.ts';
import type { ObjectStep } from './plan-objects.ts';
import { kindOf } from './saved-objects.ts';

export interface OutdatedPod {
  readonly name: string;
  readonly uid: string;
  /** False if nothing would replace the pod, or if its Job would count a failure. */
  readonly restarts: boolean;
}

export function findOutdatedPods(steps: readonly ObjectStep[], pods: readonly PodObject[]): OutdatedPod[] {
  const changed = new Set(steps.filter(changesValues).map(({ body }) => titleOf(body as Manifest)));
  return pods
    .filter((pod) => !hasEnded(pod))
    .filter((pod) => referencesOf(pod as Manifest).some(({ title }) => changed.has(title)))
    .map((pod) => ({
      name: pod.metadata.name ?? '',
      uid: pod.metadata.uid ?? '',
      restarts: (controllerOf(pod)?.kind ?? 'Job') !== 'Job',
    }));
}

function changesValues({ action, body, present }: ObjectStep): boolean {
  const valuesOf = (object: ApiObject | null) => [object?.data ?? {}, object?.binaryData ?? {}];
  const hasValues = ['Secret', 'ConfigMap'].includes(kindOf(body));
  return action === 'replace' && hasValues && !isDeepStrictEqual(valuesOf(body), valuesOf(present));
}

/** Returns clauses for the plan. */
export function describeOutdatedPods(pods: readonly OutdatedPod[]): string[] {
  const fates = [
    [true, 'restart'],
    [false, 'keep the present values until you start them again'],
  ] as const;
  return fates.flatMap(([restarts, fate]) => {
    const names = pods.filter((pod) => pod.restarts === restarts).map(({ name }) => name);
    return names.length === 0
      ? []
      : `these pods use a replaced Secret or ConfigMap, and ${fate}: ${names.join(', ')}`;
  });
}
