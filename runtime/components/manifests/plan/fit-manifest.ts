/** Adapts a manifest to the history of its object, which it would otherwise erase or contradict. Pure. */
import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import { objectAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { Deployment } from '../../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { PersistentVolumeClaim } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { canonicalQuantity } from '../../../kubernetes/api/schemas/quantity.ts';
import { bytesOf, claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { reboundAnnotation } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotationOf } from '../objects/annotations.ts';
import { keepingFields, managersOf } from './kept-fields.ts';

export function fitManifest(manifest: ApiObject, live: ApiObject | null): ApiObject {
  if (live === null) return manifest;
  const body = keepingFields(manifest, live);
  return live.kind === 'PersistentVolumeClaim' ? keepingSize(followRebound(body, live), live) : body;
}

/** An undone release may have enlarged the claim. It cannot shrink, and it fulfils the smaller request. */
function keepingSize(manifest: ApiObject, live: ObjectLike<PersistentVolumeClaim>): ApiObject {
  const spec = claimSpecOf(manifest);
  const wanted = canonicalQuantity(String(spec.resources?.requests?.storage));
  const storage = claimSpecOf(live).resources?.requests?.storage;
  const capacity = live.status?.capacity?.storage ?? '0';
  if (!wanted || bytesOf(wanted) >= bytesOf(storage) || bytesOf(wanted) > bytesOf(capacity)) return manifest;
  return { ...manifest, spec: { ...spec, resources: { ...spec.resources, requests: { storage } } } };
}

/**
 * An apply keeps the defaults of `rollingUpdate`, which `Recreate` forbids (kubernetes/kubernetes issue
 * 24198). Returns an object to apply first, or null. It takes those fields over, so that the next apply drops
 * them. It is paused, because old and new pods must not run together.
 */
export function beforeRecreate(
  manifest: ApiObject,
  live: ObjectLike<Deployment> | null,
  manager: string,
): ApiObject | null {
  const strategy = live?.apiVersion === 'apps/v1' ? live.spec?.strategy : undefined;
  const { type, rollingUpdate } = objectAt(manifest, 'spec', 'strategy');
  if (!strategy?.rollingUpdate || type !== 'Recreate' || rollingUpdate) return null;
  // Fields that somebody else has set would stay, and the Deployment would remain paused.
  if (managersOf(live, ['spec', 'strategy', 'rollingUpdate']).some((one) => one !== manager)) return null;
  return { ...manifest, spec: { ...objectAt(manifest, 'spec'), strategy, paused: true } };
}

/**
 * A restore or a move can give a claim another volume, another class or a larger size. The API lets none of
 * them change back, so the manifest follows the claim.
 */
export function followRebound(manifest: ApiObject, live: ApiObject | null): ApiObject {
  if (live?.kind !== 'PersistentVolumeClaim' || annotationOf(live, reboundAnnotation) === '') return manifest;
  const spec: Record<string, unknown> = { ...objectAt(manifest, 'spec') };
  for (const field of ['volumeName', 'storageClassName', 'selector'] as const) {
    const value = claimSpecOf(live)[field];
    if (value === undefined) delete spec[field];
    else if (field in spec) spec[field] = value;
  }
  const { resources } = claimSpecOf(manifest);
  const storage = claimSpecOf(live).resources?.requests?.storage;
  const wanted = canonicalQuantity(String(resources?.requests?.storage));
  if (wanted && bytesOf(wanted) < bytesOf(storage)) spec.resources = { ...resources, requests: { storage } };
  return { ...manifest, spec };
}
