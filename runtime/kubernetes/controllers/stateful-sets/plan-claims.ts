/**
 * Applies a StatefulSet's retention policy to its claims, by setting their owners. The garbage collector
 * deletes a claim when its owner is gone. With `whenDeleted: Delete`, the owner is the StatefulSet. With
 * `whenScaled: Delete`, a pod that the StatefulSet no longer wants becomes the owner of its claims.
 * (pkg/controller/statefulset/stateful_set_utils.go) Pure.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { OwnerReference } from '../../api/schemas/generated/types/meta-v1.ts';
import { isSame } from '../../apiserver/kinds/meta/field-checks.ts';
import { referenceTo } from '../../client/machinery/ownership.ts';
import { resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';
import { ownersOf } from '../garbage/owner-graph.ts';
import { ordinalOf, specOf } from './stateful-pod.ts';

export interface ObservedClaims {
  readonly set: ApiObject;
  readonly pods: readonly ApiObject[];
  /** The pods that the StatefulSet no longer wants. */
  readonly surplus: readonly ApiObject[];
  /** The volume claims in the namespace, by name. */
  readonly claims: ReadonlyMap<string, ApiObject>;
}

/** Corrects the owners of the claims, because the policy and the number of replicas can change. */
export function planClaimOwners({ set, pods, surplus, claims }: ObservedClaims): readonly Write[] {
  const { whenDeleted, whenScaled } = specOf(set).persistentVolumeClaimRetentionPolicy ?? {};
  const byName = new Map(pods.map((pod) => [pod.metadata.name, pod]));
  return [...claims.values()].flatMap((claim): readonly Write[] => {
    const podName = podNameOf(set, claim);
    if (podName === null || isDeleted(claim)) return [];
    const pod = byName.get(podName);
    // A claim without a pod gets no new owner. But if the policy retains claims, the StatefulSet must still
    // be removed from the claim's owners.
    if (pod === undefined && whenDeleted === 'Delete') return [];
    const isScaledAway = pod !== undefined && whenScaled === 'Delete' && surplus.includes(pod);
    const owner = isScaledAway ? pod : whenDeleted === 'Delete' ? set : null;
    const before = ownersOf(claim);
    // A namesake, as after a restore, is a predecessor. As a rival controller, it would take the claim along.
    const isNamesake = ({ kind, name }: OwnerReference) =>
      owner !== null && name === { StatefulSet: set.metadata.name, Pod: podName }[kind];
    const own = before.filter(
      (one) => one.uid === set.metadata.uid || one.uid === pod?.metadata.uid || isNamesake(one),
    );
    const others = before.filter((one) => !own.includes(one));
    // A claim stays while its pod exists, so that pod must not wait for the claim in turn.
    const wanted =
      owner === null || others.some(({ controller }) => controller)
        ? []
        : [{ ...referenceTo(owner), blockOwnerDeletion: owner === set }];
    if (isSame(own, wanted)) return [];
    const metadata = { ...claim.metadata, ownerReferences: [...others, ...wanted] };
    return [{ kind: 'update', of: resources.persistentVolumeClaims, object: { ...claim, metadata } }];
  });
}

/**
 * Whether the claim of a missing pod is about to disappear. The new pod must wait until the claim is gone.
 * Otherwise the pod would start with data that is then deleted.
 */
export function isDoomed(claim: ApiObject, podName: string): boolean {
  const isOfOldPod = ownersOf(claim).some(({ kind, name }) => kind === 'Pod' && name === podName);
  return isDeleted(claim) || (isOfOldPod && ownersOf(claim).length === 1);
}

/** Returns the name of the pod for which the StatefulSet makes this claim; null for other claims. */
export function podNameOf(set: ApiObject, claim: ApiObject): string | null {
  const { name = '' } = claim.metadata;
  const names = (specOf(set).volumeClaimTemplates ?? [])
    .map(({ metadata }) => `${metadata?.name}-`)
    .filter((prefix) => name.startsWith(prefix))
    .map((prefix) => name.slice(prefix.length));
  return names.find((one) => ordinalOf(set, { ...claim, metadata: { name: one } }) >= 0) ?? null;
}
