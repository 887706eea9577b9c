/** The controllers that bind claims to volumes, and delete the volumes of deleted claims. */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { stringAt } from '../../api/objects/read-path.ts';
import { defaultClassFor } from '../../apiserver/admission/default-classes.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runController } from '../../client/machinery/controller.ts';
import { openOwnWrites } from '../../client/machinery/own-writes.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';
import { claimOf } from './find-volume.ts';
import { localProvisioner } from './local-class.ts';
import { type ObservedBinding, planBinding, planVolumePhase } from './plan-binding.ts';
import { claimsOf } from './plan-protection.ts';

export function runClaimBinding(context: ControllerContext): void {
  const { clock, informers } = context;
  const client = context.clientOf('persistent-volume-binder');
  const claims = informers.of(resources.persistentVolumeClaims);
  const volumes = informers.of(resources.persistentVolumes);
  const classes = informers.of(resources.storageClasses);
  const pods = informers.of(resources.pods);
  const nodes = informers.of(resources.nodes);
  const writes = openOwnWrites({ client, informers, clock });
  const act = async ({ key, write }: { readonly key: string; readonly write: Write }): Promise<void> => {
    await writes.send(key, write);
  };
  const unboundKeys = (): readonly string[] =>
    claims.lister
      .all()
      .filter((claim) => stringAt(claim, 'spec', 'volumeName') === '')
      .map(keyOf);
  const keysOfVolume = (volume: ApiObject): readonly string[] => {
    const owner = claimOf(volume);
    const { namespace = '', name = '' } = owner ?? {};
    return owner === null ? unboundKeys() : [keyOf({ metadata: { namespace, name } })];
  };
  const keysOfPod = (pod: ApiObject): readonly string[] =>
    stringAt(pod, 'spec', 'nodeName') === ''
      ? []
      : claimsOf(pod).map((name) => keyOf({ metadata: { ...pod.metadata, name } }));
  runController<ObservedBinding, { readonly key: string; readonly write: Write }>(
    {
      name: 'claims',
      // Bind one claim at a time, so that two claims never choose the same volume.
      workers: 1,
      sources: [
        { informer: claims, keysOf: (claim) => [keyOf(claim)] },
        { informer: volumes, keysOf: keysOfVolume },
        { informer: classes, keysOf: unboundKeys },
        { informer: pods, keysOf: keysOfPod },
        { informer: nodes, keysOf: unboundKeys },
      ],
      // One key stands for all claims, because each claim must see which volumes the others have taken.
      isCurrent: () => writes.areShown('claims'),
      observe: (key) => {
        const claim = claims.lister.byKey(key);
        const { namespace = '', name = '' } = claim?.metadata ?? {};
        const user =
          claim === null
            ? undefined
            : pods.lister
                .inNamespace(namespace)
                .find((pod) => keysOfPod(pod).includes(key) && claimsOf(pod).includes(name));
        const nodeName =
          stringAt(user, 'spec', 'nodeName') ||
          stringAt(claim, 'metadata', 'annotations', 'volume.kubernetes.io/selected-node');
        const node = nodes.lister.get('', nodeName);
        const storageClass = classes.lister.get('', stringAt(claim, 'spec', 'storageClassName'));
        // A local volume on a node that has not joined yet would count as lost.
        const isTooEarly = node === null && stringAt(storageClass, 'provisioner') === localProvisioner;
        return {
          claim,
          volumes: volumes.lister.all(),
          storageClass,
          defaultClass: claim && defaultClassFor(claim, classes.lister.all()),
          node:
            nodeName === '' || isTooEarly ? null : { name: nodeName, labels: node?.metadata.labels ?? {} },
        };
      },
      plan: (observed) => planBinding(observed).map((write) => ({ key: 'claims', write })),
      act,
    },
    context,
  );
  runController<ApiObject | null, { readonly key: string; readonly write: Write }>(
    {
      name: 'phases of volumes',
      sources: [
        { informer: volumes, keysOf: (volume) => [keyOf(volume)] },
        {
          informer: claims,
          keysOf: (claim) => {
            const name = stringAt(claim, 'spec', 'volumeName');
            return name === '' ? [] : [name];
          },
        },
      ],
      isCurrent: (key) => writes.areShown(`volume ${key}`),
      observe: (key) => volumes.lister.byKey(key),
      plan: (volume) => {
        const owner = volume === null ? null : claimOf(volume);
        const claim = owner === null ? null : claims.lister.get(owner.namespace ?? '', owner.name ?? '');
        const key = `volume ${volume?.metadata.name}`;
        return planVolumePhase(volume, claim).map((write) => ({ key, write }));
      },
      act,
    },
    context,
  );
}
