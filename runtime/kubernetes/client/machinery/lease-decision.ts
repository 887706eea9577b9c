/**
 * Decides what the winner of an election does about the Lease object: create it, take it, renew it or wait.
 * It measures with its own clock how long a lease has not changed, because the clocks of machines may differ.
 * (k8s.io/client-go/tools/leaderelection) Pure.
 */

import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { Lease } from '../../api/schemas/generated/types/api-coordination-v1.ts';

export interface LeaseHolding {
  readonly identity: string;
  readonly leaseSeconds: number;
  /** As `metav1.MicroTime`. */
  readonly now: string;
}

export type LeaseDecision =
  | { readonly kind: 'create' | 'update'; readonly object: ApiObject }
  /** Another candidate holds the lease. */
  | { readonly kind: 'wait' };

/**
 * @param lease null if it does not exist
 * @param unchangedMilliseconds how long this candidate has seen the lease unchanged; 0 the first time
 */
export function decideLease(
  ref: { readonly namespace: string; readonly name: string },
  lease: ObjectLike<Lease> | null,
  unchangedMilliseconds: number,
  holding: LeaseHolding,
): LeaseDecision {
  if (lease === null) {
    const { namespace, name } = ref;
    const spec = specOf(holding, holding.now, 0);
    const head = { kind: 'Lease', apiVersion: 'coordination.k8s.io/v1', metadata: { name, namespace } };
    return { kind: 'create', object: marked({ ...head, spec }) };
  }
  const holder = lease.spec?.holderIdentity ?? '';
  const transitions = lease.spec?.leaseTransitions ?? 0;
  if (holder === holding.identity) {
    const acquired = lease.spec?.acquireTime || holding.now;
    const spec = specOf(holding, acquired, transitions);
    return { kind: 'update', object: marked({ ...lease, spec }) };
  }
  const validMilliseconds = (lease.spec?.leaseDurationSeconds ?? 0) * 1000;
  // A marked object only names the previous winner. Another holder was elected through the object itself.
  if (holder !== '' && !isMarked(lease) && unchangedMilliseconds <= validMilliseconds)
    return { kind: 'wait' };
  const spec = specOf(holding, holding.now, transitions + 1);
  return { kind: 'update', object: marked({ ...lease, spec }) };
}

/** The annotation that says how the holder was elected. */
const markAnnotation = 'trivet-decided-by';
const byDatastoreMark = 'datastore';

function isMarked({ metadata }: ApiObject): boolean {
  return metadata.annotations?.[markAnnotation] === byDatastoreMark;
}

function marked(object: ApiObject): ApiObject {
  const annotations = { ...object.metadata.annotations, [markAnnotation]: byDatastoreMark };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** The lease without a holder, so that the next candidate does not have to wait. */
export function releasedLease(lease: ObjectLike<Lease>, now: string): ApiObject {
  const leaseTransitions = lease.spec?.leaseTransitions ?? 0;
  const spec = {
    holderIdentity: '',
    leaseDurationSeconds: 1,
    renewTime: now,
    acquireTime: now,
    leaseTransitions,
  };
  return { ...lease, spec };
}

function specOf(
  { identity, leaseSeconds, now }: LeaseHolding,
  acquireTime: string,
  leaseTransitions: number,
) {
  return {
    holderIdentity: identity,
    leaseDurationSeconds: leaseSeconds,
    acquireTime,
    renewTime: now,
    leaseTransitions,
  };
}
