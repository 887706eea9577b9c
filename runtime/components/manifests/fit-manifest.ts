/** Adapts a manifest to the history of its object, which it would otherwise erase or contradict. Pure. */

import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { isSet, listAt, objectAt, stringAt } from '../../kubernetes/api/objects/read-path.ts';
import { canonicalQuantity } from '../../kubernetes/api/schemas/quantity.ts';
import { bytesOf, claimSpecOf } from '../../kubernetes/controllers/volumes/find-volume.ts';
import { keepingFields } from './kept-fields.ts';
import { followRebound } from './rebound-claims.ts';

export function fitManifest(manifest: ApiObject, live: ApiObject | null): ApiObject {
  if (live === null) return manifest;
  const body = keepingFields(manifest, live);
  return live.kind === 'PersistentVolumeClaim' ? keepingSize(followRebound(body, live), live) : body;
}

/** An undone release may have enlarged the claim. It cannot shrink, and it fulfils the smaller request. */
function keepingSize(manifest: ApiObject, live: ApiObject): ApiObject {
  const spec = claimSpecOf(manifest);
  const wanted = canonicalQuantity(String(spec.resources?.requests?.storage));
  const storage = claimSpecOf(live).resources?.requests?.storage;
  const capacity = stringAt(live, 'status', 'capacity', 'storage') || '0';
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
  live: ApiObject | null,
  manager: string,
): ApiObject | null {
  const isRolling = live?.apiVersion === 'apps/v1' && isSet(live, 'spec', 'strategy', 'rollingUpdate');
  const { type, rollingUpdate } = objectAt(manifest, 'spec', 'strategy');
  if (!isRolling || type !== 'Recreate' || rollingUpdate) return null;
  // Fields that somebody else has set would stay, and the Deployment would remain paused.
  const isForeign = (entry: unknown): boolean =>
    isSet(entry, 'fieldsV1', 'f:spec', 'f:strategy', 'f:rollingUpdate') &&
    stringAt(entry, 'manager') !== manager;
  if (listAt(live, 'metadata', 'managedFields').some(isForeign)) return null;
  const strategy = objectAt(live, 'spec', 'strategy');
  return { ...manifest, spec: { ...objectAt(manifest, 'spec'), strategy, paused: true } };
}
