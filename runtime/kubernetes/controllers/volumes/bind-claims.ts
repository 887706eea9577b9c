/** The controllers that bind claims to volumes, and delete the volumes of deleted claims. */

import type { ApiObject, ClaimObject, PodObject } from '../../api/objects/object-bytes.ts';
import { defaultClassFor } from '../../apiserver/admission/default-classes.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runController } from '../../client/machinery/controller.ts';
import { openOwnWrites, runTrackedWriter } from '../../client/machinery/own-writes.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';
import { awaitedProvisionerOf, selectedNodeOf } from './external-volumes.ts';
import { claimOf } from './find-volume.ts';
import { localProvisioner } from './local-class.ts';
import { type ObservedBinding, planBinding, planVolumePhase } from './plan-binding.ts';
import { claimsOf } from './plan-protection.ts';

/** A provisioner that has refused the node of a pod with `nodeName` is asked again after this time. */
const refusedMilliseconds = 30_000;

export function runClaimBinding(context: ControllerContext): void {
  const { clock, informers } = context;
  const client = context.clientOf('persistent-volume-binder');
  const claims = informers.of(resources.persistentVolumeClaims);
  const volumes = informers.of(resources.persistentVolumes);
  const classes = informers.of(resources.storageClasses);
  const pods = informers.of(resources.pods);
  const nodes = informers.of(resources.nodes);
  const writes = openOwnWrites({ client, informers, clock });
  const unboundKeys = (): readonly string[] =>
    claims.lister
      .all()
      .filter((claim) => !claim.spec?.volumeName)
      .map(keyOf);
  const keysOfVolume = (volume: ApiObject): readonly string[] => {
    const owner = claimOf(volume);
    const { namespace = '', name = '' } = owner ?? {};
    return owner === null ? unboundKeys() : [keyOf({ metadata: { namespace, name } })];
  };
  const keysOfPod = (pod: PodObject): readonly string[] =>
    !pod.spec?.nodeName ? [] : claimsOf(pod).map((name) => keyOf({ metadata: { ...pod.metadata, name } }));
  const refusedAt = new WeakMap<ApiObject, number>();
  const isRefused = (claim: ClaimObject | null): boolean => {
    if (claim === null || awaitedProvisionerOf(claim) === '' || selectedNodeOf(claim) !== '') return false;
    const since = refusedAt.get(claim) ?? clock.now();
    refusedAt.set(claim, since);
    return clock.now() - since < refusedMilliseconds;
  };
  runController<ObservedBinding, Write>(
    {
      name: 'claims',
      // Bind one claim at a time, so that two claims never choose the same volume.
      workers: 1,
      sources: [
        claims,
        { informer: volumes, keysOf: keysOfVolume },
        { informer: classes, keysOf: unboundKeys },
        { informer: pods, keysOf: keysOfPod },
        { informer: nodes, keysOf: unboundKeys },
      ],
      // One key stands for all claims, because each claim must see which volumes the others have taken.
      isCurrent: () => writes.areShown('claims'),
      observe: (key) => {
        const claim = claims.lister.byKey(key);
        const user =
          claim &&
          pods.lister.inNamespace(claim.metadata.namespace ?? '').find((pod) => keysOfPod(pod).includes(key));
        const nodeName = user?.spec?.nodeName || selectedNodeOf(claim);
        const node = nodes.lister.get('', nodeName);
        const storageClass = classes.lister.get('', claim?.spec?.storageClassName ?? '');
        // A local volume on a node that has not joined yet would count as lost.
        const isTooEarly = node === null && storageClass?.provisioner === localProvisioner;
        return {
          claim,
          volumes: volumes.lister.all(),
          storageClass,
          defaultClass: claim && defaultClassFor(claim, classes.lister.all()),
          node:
            nodeName === '' || isTooEarly || isRefused(claim)
              ? null
              : { name: nodeName, labels: node?.metadata.labels ?? {} },
        };
      },
      plan: planBinding,
      againAfter: ({ claim }) => (isRefused(claim) ? refusedMilliseconds : null),
      act: (write) => writes.send('claims', write),
    },
    context,
  );
  runTrackedWriter(context, client, {
    name: 'phases of volumes',
    sources: [
      volumes,
      {
        informer: claims,
        keysOf: (claim: ClaimObject) => {
          const name = claim.spec?.volumeName ?? '';
          if (name !== '') return [name];
          return volumes.lister
            .all()
            .filter((one) => claimOf(one)?.uid === claim.metadata.uid)
            .map(keyOf);
        },
      },
    ],
    observe: async (key) => {
      const volume = volumes.lister.byKey(key);
      const { namespace = '', name = '', uid } = (volume && claimOf(volume)) ?? {};
      const claim = claims.lister.get(namespace, name);
      if (!uid || !namespace || !name || claim?.metadata.uid === uid) return { volume, claim };
      // A released volume may be erased, and the informer may only lag. So ask the server.
      return { volume, claim: await client.find({ ...resources.persistentVolumeClaims, namespace, name }) };
    },
    plan: ({ volume, claim }) => planVolumePhase(volume, claim),
  });
}
