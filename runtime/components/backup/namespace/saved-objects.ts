/** Decides which saved objects of a namespace can come back, and in which form. Pure. */
import type { ApiObject, ObjectLike, PodObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Service } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { hasEnded } from '../../../kubernetes/client/machinery/pod-state.ts';
import { snapshotSetOf } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { formatKey } from '../../manifests/objects/object-key.ts';

/** These describe a moment that has passed. */
const passingKinds = ['Event', 'Event.events.k8s.io', 'Lease.coordination.k8s.io'];
/** A controller would make these anew, but not with the same content. */
const contentKinds = ['Secret', 'ConfigMap', 'PersistentVolumeClaim'];
/** Controllers write these annotations, with values that belong to one object. */
const countedAnnotation =
  /^(deployment\.kubernetes\.io\/|deprecated\.daemonset\.|kubernetes\.io\/service-account\.uid$)/;

/** Returns a name such as `Deployment.apps shop/web`, as inventories have it. */
export function objectKey({ apiVersion, kind, metadata: { namespace = '', name = '' } }: ApiObject): string {
  return formatKey({ group: apiVersion.split('/').at(-2) ?? '', kind, namespace, name });
}

/** Returns the kind with its group, so that a custom kind is never taken for a built-in one. */
export function kindOf(object: ApiObject): string {
  return objectKey(object).split(' ')[0]!;
}

/** Returns the objects that no controller of the site makes again by itself. */
export function lastingObjects(saved: readonly ApiObject[]): readonly ApiObject[] {
  const selecting = saved
    .filter(
      (one: ObjectLike<Service>) =>
        kindOf(one) === 'Service' && Object.keys(one.spec?.selector ?? {}).length > 0,
    )
    .map(({ metadata }) => metadata.name);
  return saved.filter((object) => {
    const { metadata } = object;
    const kind = kindOf(object);
    const owners = metadata.ownerReferences ?? [];
    // A snapshot belongs to the site that has made it.
    if (snapshotSetOf(object) !== '') return false;
    // A pod may still have used a claim that was being deleted, so the backup has its files.
    if (kind === 'PersistentVolumeClaim') return owners.every((one) => one.kind !== 'Pod');
    if (kind === 'Namespace') return true;
    if (passingKinds.includes(kind) || metadata.deletionTimestamp !== undefined) return false;
    if (kind === 'ConfigMap' && metadata.name === 'kube-root-ca.crt') return false;
    if (kind === 'Endpoints' && selecting.includes(metadata.name)) return false;
    if (kind === 'Pod' && hasEnded(object)) return false;
    return contentKinds.includes(kind) || !owners.some((one) => one.controller);
  });
}

/**
 * Returns what a person would apply. The owners are added later, because the garbage collector would delete
 * an object whose owner has another UID. Controllers add their finalizers again.
 */
export function plainObject({ status, metadata, ...content }: ApiObject): ApiObject {
  const { name, namespace, labels } = metadata;
  const annotations = Object.entries(metadata.annotations ?? {}).filter(
    ([key]) => !countedAnnotation.test(key),
  );
  const object = {
    ...content,
    metadata: {
      ...(name && { name }),
      ...(namespace && { namespace }),
      ...(labels && Object.keys(labels).length > 0 && { labels }),
      ...(annotations.length > 0 && { annotations: Object.fromEntries(annotations) }),
    },
  } as ApiObject;
  if (kindOf(object) === 'Pod') {
    const pod: PodObject = object;
    const { nodeName, ephemeralContainers, ...spec } = pod.spec ?? {};
    return { ...object, spec };
  }
  // The token names the UID of the old account. The controller writes a new one.
  return isAccountToken(object) ? { ...object, data: {} } : object;
}

export function isAccountToken(object: ApiObject): boolean {
  return kindOf(object) === 'Secret' && object.type === 'kubernetes.io/service-account-token';
}
