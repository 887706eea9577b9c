/**
 * A restore or a move can give a claim another volume, another class or a larger size. The API lets none of
 * them change back, so the manifest follows the claim. Pure.
 */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { objectAt } from '../../../kubernetes/api/objects/read-path.ts';
import { canonicalQuantity } from '../../../kubernetes/api/schemas/quantity.ts';
import { bytesOf, claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { reboundAnnotation } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotationOf } from '../objects/annotations.ts';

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
