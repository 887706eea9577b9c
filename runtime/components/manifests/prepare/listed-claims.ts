/** Finds the claims that belong to a list of manifests. Pure. */

import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { PersistentVolumeClaim } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { wantsSnapshots } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { usedClaims, writtenClaims } from '../../../kubernetes/controllers/writers/claim-use.ts';

/** Returns a function that tells whether the objects define or use the claim `NAMESPACE/NAME`. */
export function claimsIn(objects: readonly ApiObject[], claimsOf = usedClaims): (key: string) => boolean {
  const keyIn = ({ metadata }: ApiObject, name = metadata.name): string =>
    `${metadata.namespace || 'default'}/${name}`;
  const keys = new Set(
    objects.flatMap((one) => (one.kind === 'PersistentVolumeClaim' ? keyIn(one) : claimsOf(one))),
  );
  const templates = new Set(
    objects.flatMap((set) =>
      listAt(set, 'spec', 'volumeClaimTemplates').map((one) =>
        keyIn(set, `${stringAt(one, 'metadata', 'name')}-${set.metadata.name}-`),
      ),
    ),
  );
  return (key) => keys.has(key) || templates.has(key.replace(/\d+$/, ''));
}

/**
 * Like `claimsIn`, for the backup before a release. The operator of a custom object creates claims that no
 * manifest names, so all claims in the namespace of such an object count too.
 */
export function claimsAtRisk(objects: readonly ApiObject[]): (key: string) => boolean {
  const isListed = claimsIn(objects);
  const operated = objects
    .filter(({ apiVersion }) => /\..*(?<!\.k8s\.io)\//.test(apiVersion))
    .map(({ metadata }) => metadata.namespace || 'default');
  return (key) => isListed(key) || operated.includes(key.split('/')[0]!);
}

/**
 * Returns `NAMESPACE/NAME` of the claims that get snapshots before a release.
 * @param manifests the objects of the running release, and of the new one
 */
export function claimsToCopy(
  manifests: readonly ApiObject[],
  claims: readonly ObjectLike<PersistentVolumeClaim>[],
): string[] {
  return claims
    .filter(({ spec, metadata }) => spec?.volumeName && !metadata.deletionTimestamp)
    .filter(wantsSnapshots)
    .map(keyOf)
    .filter(claimsIn(manifests, writtenClaims))
    .sort();
}
