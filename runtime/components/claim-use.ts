/** Tells which claims a pod or a workload uses, from its manifest or its stored object. Pure. */
import {
  booleanAt,
  isSet,
  listAt,
  numberAt,
  objectAt,
  stringAt,
} from '../kubernetes/api/objects/read-path.ts';

const templatePath = ['spec', 'template', 'spec'];
const podSpecPaths = new Map([
  ['Pod', ['spec']],
  ['CronJob', ['spec', 'jobTemplate', ...templatePath]],
]);

export function podSpecPathOf(object: unknown): readonly string[] {
  return podSpecPaths.get(stringAt(object, 'kind')) ?? templatePath;
}

/** Empty if the object has no pods. */
export function podSpecOf(object: unknown): Readonly<Record<string, unknown>> {
  return objectAt(object, ...podSpecPathOf(object));
}

/** Returns `NAMESPACE/NAME` of each claim. The claim of a StatefulSet's first pod stands for its template. */
export function usedClaims(object: unknown): readonly string[] {
  return usesOf(object).map(({ claim }) => claim);
}

/** Like `usedClaims`, without the claims that are only read. A workload without replicas writes nothing. */
export function writtenClaims(object: unknown): readonly string[] {
  return replicasOf(object) === 0 ? [] : usesOf(object).flatMap(({ claim, writes }) => (writes ? claim : []));
}

/** Returns a claim to which both pods would write while this Deployment replaces its only pod. */
export function overlappingClaim(object: unknown): string | undefined {
  const { type, rollingUpdate } = objectAt(object, 'spec', 'strategy');
  const surges = type !== 'Recreate' && !/^0%?$/.test(String(objectAt(rollingUpdate).maxSurge));
  const isSingle = stringAt(object, 'kind') === 'Deployment' && replicasOf(object) === 1;
  return isSingle && surges && !sharesClaims(object) ? writtenClaims(object)[0] : undefined;
}

/** With `"true"`, a Deployment declares that two of its pods can write to one claim. */
const sharingAnnotation = 'trivet/shares-claims';

function sharesClaims(object: unknown): boolean {
  return stringAt(object, 'metadata', 'annotations', sharingAnnotation) === 'true';
}

export const overlapAdvice = `A database loses data that way: set "strategy: { type: Recreate }". If the program can share its files, add the annotation ${sharingAnnotation}: "true".`;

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
