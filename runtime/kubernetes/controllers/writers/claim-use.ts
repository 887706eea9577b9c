/** Tells which claims a pod or a workload uses, from its manifest or its stored object. Pure. */
import { booleanAt, isSet, listAt, numberAt, objectAt, stringAt } from '../../api/objects/read-path.ts';

/** Returns `NAMESPACE/NAME` of each claim. The claim of a StatefulSet's first pod stands for its template. */
export function usedClaims(object: unknown): readonly string[] {
  return usesOf(object).map(({ claim }) => claim);
}

/** Like `usedClaims`, without the claims that are only read. A workload without replicas writes nothing. */
export function writtenClaims(object: unknown): readonly string[] {
  return replicasOf(object) === 0 ? [] : usesOf(object).flatMap(({ claim, writes }) => (writes ? claim : []));
}

/** Returns the part with the `metadata` and `spec` of the object's pods. */
export function templateOf(object: unknown): unknown {
  return objectAt(object, ...templatePathOf(object));
}

export function templatePathOf(object: unknown): readonly string[] {
  const kind = stringAt(object, 'kind');
  return kind === 'Pod' ? [] : [...(kind === 'CronJob' ? ['spec', 'jobTemplate'] : []), 'spec', 'template'];
}

/** Empty if the object has no pods. */
export function podSpecOf(object: unknown): Readonly<Record<string, unknown>> {
  return objectAt(templateOf(object), 'spec');
}

/** Such as `Deployment shop/db`. */
export function titleOf(object: unknown): string {
  const namespace = stringAt(object, 'metadata', 'namespace') || 'default';
  return `${stringAt(object, 'kind')} ${namespace}/${stringAt(object, 'metadata', 'name')}`;
}

export function replicasOf(object: unknown): number {
  return isSet(object, 'spec', 'replicas') ? numberAt(object, 'spec', 'replicas') : 1;
}

function usesOf(object: unknown): readonly { readonly claim: string; readonly writes: boolean }[] {
  const spec = podSpecOf(object);
  const mounts = [...listAt(spec, 'initContainers'), ...listAt(spec, 'containers')].flatMap((one) => [
    ...listAt(one, 'volumeMounts'),
    ...listAt(one, 'volumeDevices'),
  ]);
  const firstPod = `${stringAt(object, 'metadata', 'name')}-${numberAt(object, 'spec', 'ordinals', 'start')}`;
  const ofTemplates = listAt(object, 'spec', 'volumeClaimTemplates')
    .map((one) => stringAt(one, 'metadata', 'name'))
    .map((name) => ({ name, persistentVolumeClaim: { claimName: `${name}-${firstPod}` } }));
  const writable = new Set(
    mounts.filter((one) => !booleanAt(one, 'readOnly')).map((one) => stringAt(one, 'name')),
  );
  const namespace = stringAt(object, 'metadata', 'namespace') || 'default';
  return [...listAt(spec, 'volumes'), ...ofTemplates].flatMap((volume) => {
    const { claimName, readOnly } = objectAt(volume, 'persistentVolumeClaim');
    const writes = !readOnly && writable.has(stringAt(volume, 'name'));
    return typeof claimName === 'string' ? { claim: `${namespace}/${claimName}`, writes } : [];
  });
}
