/**
 * The controller that delays the deletion of claims and volumes that are in use. `plan-protection.ts` decides
 * when to add and when to remove their finalizers.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { attributesClassesOf } from '../../apiserver/kinds/core/volumes/attributes-class.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import {
  claimsOf,
  claimWaits,
  type ObservedClaim,
  planAttributesClass,
  planClaim,
  planVolume,
} from './plan-protection.ts';

export function runVolumeProtection(context: ControllerContext): void {
  protectClaims(context);
  protectVolumes(context);
  protectAttributesClasses(context);
}

function protectClaims(context: ControllerContext): void {
  const client = context.clientOf('pvc-protection-controller');
  const claims = context.informers.of(resources.persistentVolumeClaims);
  const pods = context.informers.of(resources.pods);
  const keysOfPod = (pod: ApiObject): readonly string[] =>
    claimsOf(pod).map((name) => keyOf({ metadata: { ...pod.metadata, name } }));
  runWriter<ObservedClaim>(context, client, {
    name: 'claims of volumes',
    sources: [claims, { informer: pods, keysOf: keysOfPod }],
    observe: async (key) => {
      const claim = claims.lister.byKey(key);
      if (claim === null || !claimWaits(claim)) return { claim, pods: [] };
      // Ask the server, not the informer: the informer may still lack a new pod that uses the claim.
      const { namespace = '' } = claim.metadata;
      return { claim, pods: (await client.list({ ...resources.pods, namespace })).items };
    },
    plan: planClaim,
  });
}

function protectVolumes(context: ControllerContext): void {
  const client = context.clientOf('pv-protection-controller');
  const volumes = context.informers.of(resources.persistentVolumes);
  runWriter(context, client, {
    name: 'volumes',
    sources: [volumes],
    observe: (key) => volumes.lister.byKey(key),
    plan: planVolume,
  });
}

function protectAttributesClasses(context: ControllerContext): void {
  const { informers } = context;
  const client = context.clientOf('volumeattributesclass-protection-controller');
  const classes = informers.of(resources.volumeAttributesClasses);
  const users: readonly Informer[] = [
    informers.of(resources.persistentVolumes),
    informers.of(resources.persistentVolumeClaims),
  ];
  runWriter(context, client, {
    name: 'classes of volume attributes',
    sources: [classes, ...users.map((informer) => ({ informer, keysOf: attributesClassesOf }))],
    observe: (key) => ({
      object: classes.lister.byKey(key),
      all: users.flatMap(({ lister }) => lister.all()),
    }),
    plan: ({ object, all }) => planAttributesClass(object, all),
  });
}
