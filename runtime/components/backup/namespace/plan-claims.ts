/** Decides what the restore of a namespace does with each claim. Pure. */
import type { Manifest, SavedVolume } from '../../../cluster/backup/manifest.ts';
import type { ApiObject, ClaimObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { annotationOf } from '../../../kubernetes/api/objects/object-state.ts';
import { cloneSourceOf } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { localClass } from '../../../kubernetes/controllers/volumes/local-class.ts';
import {
  reboundAnnotation,
  replacementIdOf,
  restoreAnnotation,
  restoreIdOf,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { unboundClaim } from '../restore/plan-site.ts';
import { findClass, sizeFor } from '../restore/plan-size.ts';
import { isManaged } from '../volumes/plan-volumes.ts';
import type { Progress } from './progress.ts';
import type { SavedNamespace } from './read-saved.ts';
import { kindOf, lastingObjects, objectKey, plainObject } from './saved-objects.ts';

/**
 * Begins the ID on a claim that this restore has created. Without an order, such a claim has no files yet.
 */
export const blankPrefix = 'namespace-';

export interface ObservedClaims {
  readonly present: ReadonlyMap<string, ApiObject>;
  readonly classes: readonly ApiObject[];
  /** The IDs of the orders to fill claims. */
  readonly orders: ReadonlySet<string>;
  /** Null unless an earlier run with the same backup has not finished. */
  readonly progress: Progress | null;
}

export type ClaimStep = {
  readonly saved: ClaimObject;
  readonly present: ApiObject | null;
} & (
  | {
      /**
       * `fill`: a new volume. `replace`: its present files go. `await` and `done`: an earlier run has begun.
       */
      readonly action: 'fill' | 'replace' | 'await' | 'done';
      readonly source: SavedVolume;
    }
  | {
      /** `hold`: its pods wait for a decision. `foreign`: it names its old volume. `keep`: it exists. */
      readonly action: 'hold' | 'empty' | 'foreign' | 'keep';
      /** Why the backup has no files for it, as a clause. */
      readonly reason: string;
    }
);

export function planClaims(
  { objects, volumes }: Pick<SavedNamespace, 'objects' | 'volumes'>,
  manifest: Manifest | null,
  observed: ObservedClaims,
): readonly ClaimStep[] {
  const claims = lastingObjects(objects).filter((one) => kindOf(one) === 'PersistentVolumeClaim');
  return claims.map((saved): ClaimStep => {
    const { uid } = saved.metadata;
    const present = observed.present.get(objectKey(saved)) ?? null;
    const source = manifest?.volumes.find((one) => one.uid === uid);
    if (source !== undefined) return { saved, present, source, action: actionFor(present, observed) };
    const omission = manifest?.leftOut.find((one) => one.uid === uid);
    const volume = volumes.find(({ metadata }) => metadata.name === volumeNameOf(saved));
    const step = { saved, present, reason: omission?.reason ?? 'its files are not restored' };
    if (present !== null) return { ...step, action: isBlank(present, observed) ? 'hold' : 'keep' };
    if (volume !== undefined && !isManaged(volume)) return { ...step, action: 'foreign' };
    const wasEmpty = volumeNameOf(saved) === '' && restoreIdOf(saved) === '';
    return { ...step, action: omission?.kind === 'empty' || wasEmpty ? 'empty' : 'hold' };
  });
}

function actionFor(present: ApiObject | null, observed: ObservedClaims) {
  if (present === null || isBlank(present, observed)) return 'fill';
  const { progress, orders } = observed;
  if (progress === null) return 'replace';
  if (orders.has(restoreIdOf(present)) || replacementIdOf(present) !== '') return 'await';
  return isRestored(present, progress) ? 'done' : 'replace';
}

function isBlank(claim: ClaimObject, { orders }: ObservedClaims): boolean {
  return restoreIdOf(claim).startsWith(blankPrefix) && !orders.has(restoreIdOf(claim));
}

/** Its pods may have written since, so a repeated command must not restore it again. */
export function isRestored(claim: ClaimObject, { volumes, overwritten }: Progress): boolean {
  const { name = '' } = claim.metadata;
  const before = volumes.find((one) => one.claim === name)?.volume;
  const isRebound = annotationOf(claim, reboundAnnotation) === 'restore' && volumeNameOf(claim) !== before;
  return restoreIdOf(claim) === '' && (isRebound || overwritten.includes(name));
}

export function volumeNameOf(claim: ClaimObject | null): string {
  return claim?.spec?.volumeName ?? '';
}

/** Returns the claim to create. No pod starts with it while it has the mark with this ID. */
export function newClaim(step: ClaimStep, classes: readonly ApiObject[], id: string): ApiObject {
  const plain = plainObject(step.saved);
  const { storageClassName = '', resources } = claimSpecOf(plain);
  const requested = resources?.requests?.storage ?? '0';
  if (step.action === 'foreign' || step.action === 'empty') {
    const { metadata, spec } = unboundClaim(plain, id, {}, { storageClassName, size: requested });
    const { [reboundAnnotation]: _, ...annotations } = metadata.annotations ?? {};
    const keepsSpec = step.action === 'foreign' || volumeNameOf(plain) === '';
    return { ...plain, metadata: { ...plain.metadata, annotations }, spec: keepsSpec ? plain.spec : spec };
  }
  // Trivet's classes refuse a driver's source. A clone keeps its own, or its manifest would not apply again.
  const { dataSource, dataSourceRef, ...bare } = claimSpecOf(plain);
  const spec = cloneSourceOf(plain) === '' ? bare : claimSpecOf(plain);
  const size = sizeFor(requested, 'source' in step ? step.source : { bytes: 0 });
  const marks = { [restoreAnnotation]: `${blankPrefix}${id}` };
  return unboundClaim({ ...plain, spec }, id, marks, { storageClassName: classFor(plain, classes), size });
}

export function classFor(claim: ClaimObject, classes: readonly ApiObject[]): string {
  return (findClass(classes, claimSpecOf(claim).storageClassName ?? '') ?? localClass).metadata.name ?? '';
}
