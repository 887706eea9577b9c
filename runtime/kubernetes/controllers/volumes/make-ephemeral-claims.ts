/**
 * Creates the claims for the ephemeral volumes of pods. The pod owns its claims, so they are deleted with it.
 * (pkg/controller/volume/ephemeral)
 */

import { messageOf } from '../../../base/message-of.ts';
import type { ApiObject, PodObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { Volume } from '../../api/schemas/generated/types/api-core-v1.ts';
import { hasReason } from '../../client/answers.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runController } from '../../client/machinery/controller.ts';
import { controllerKeys } from '../../client/machinery/lookups.ts';
import { openOwnWrites } from '../../client/machinery/own-writes.ts';
import { isControlledBy, referenceTo } from '../../client/machinery/ownership.ts';
import { eventRecorder } from '../../client/machinery/record-events.ts';
import { keyOf, resources } from '../../client/object-ref.ts';

export interface ObservedClaims {
  /** null if it was deleted */
  readonly pod: ApiObject | null;
  /** The claims in the pod's namespace, by name. */
  readonly claim: (name: string) => ApiObject | null;
}

/** A claim to create, or the name of a claim that exists and belongs to something else. */
export type ClaimAction =
  | { readonly kind: 'create'; readonly pod: ApiObject; readonly claim: ApiObject }
  | { readonly kind: 'conflict'; readonly pod: ApiObject; readonly name: string };

export function runEphemeralClaims(context: ControllerContext): void {
  const { clock, informers, log } = context;
  const client = context.clientOf('ephemeral-volume-controller');
  const pods = informers.of(resources.pods);
  const claims = informers.of(resources.persistentVolumeClaims);
  const writes = openOwnWrites({ client, informers, clock });
  const record = eventRecorder({ client, component: 'ephemeral_volume', clock, log });
  runController<ObservedClaims, ClaimAction>(
    {
      name: 'ephemeral PVCs',
      sources: [
        { informer: pods, keysOf: (pod) => (ephemeralVolumes(pod).length === 0 ? [] : [keyOf(pod)]) },
        // If a claim of a running pod was deleted, the pod needs a new one.
        { informer: claims, keysOf: (claim) => controllerKeys('Pod', claim) },
      ],
      isCurrent: writes.areShown,
      observe: (key) => {
        const pod = pods.lister.byKey(key);
        return { pod, claim: (name) => claims.lister.get(pod?.metadata.namespace ?? '', name) };
      },
      plan: planEphemeralClaims,
      act: async (action) => {
        const warn = (text: string): void =>
          void record(action.pod, { type: 'Warning', reason: 'FailedBinding', message: text });
        if (action.kind === 'conflict') {
          warn(
            `The PVC ${action.name} exists, but does not belong to this pod. Delete the PVC, or give the pod or its volume another name.`,
          );
          return;
        }
        const { pod, claim } = action;
        try {
          await writes.send(keyOf(pod), {
            kind: 'create',
            of: resources.persistentVolumeClaims,
            object: claim,
          });
        } catch (error) {
          // If the claim exists already, the informer shows it soon.
          if (hasReason(error, 'AlreadyExists')) return;
          warn(`The PVC ${claim.metadata.name} cannot be created: ${messageOf(error)}`);
          throw error;
        }
      },
    },
    context,
  );
}

export function planEphemeralClaims({ pod, claim }: ObservedClaims): readonly ClaimAction[] {
  if (pod === null || isDeleted(pod)) return [];
  return ephemeralVolumes(pod).flatMap((volume): readonly ClaimAction[] => {
    const name = `${pod.metadata.name}-${volume.name}`;
    const existing = claim(name);
    if (existing === null) return [{ kind: 'create', pod, claim: claimFor(pod, name, volume) }];
    return isControlledBy(existing, pod) ? [] : [{ kind: 'conflict', pod, name }];
  });
}

function ephemeralVolumes(pod: PodObject): readonly Volume[] {
  return (pod.spec?.volumes ?? []).filter(({ ephemeral }) => ephemeral);
}

function claimFor(pod: ApiObject, name: string, { ephemeral }: Volume): ApiObject {
  const { metadata = {}, spec = {} } = ephemeral?.volumeClaimTemplate ?? {};
  const { labels, annotations } = metadata;
  return {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata: {
      name,
      namespace: pod.metadata.namespace ?? '',
      ownerReferences: [referenceTo(pod)],
      ...(labels === undefined ? {} : { labels }),
      ...(annotations === undefined ? {} : { annotations }),
    },
    spec,
  };
}
