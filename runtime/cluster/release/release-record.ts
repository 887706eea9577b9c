/** The record of the release of Kubernetes for which the cluster's objects are written. */
import { servedRelease } from '../../base/kubernetes-release.ts';
import type { Store } from '../../datastore/store.ts';
import type { MemberContext } from '../member-context.ts';
import { addFeatures, readFeatures } from '../members/features.ts';
import { ownPrefix } from '../own-records.ts';

export const releaseKey = new TextEncoder().encode(`${ownPrefix}kubernetes`);

/** Members report this feature, and the cluster switches it on after it has stored the record. */
export const releaseFeature = `kubernetes-${servedRelease}`;

/**
 * Stores the record, also in an external etcd. The feature comes last, so an interrupted call is repeated.
 * @param objects the datastore with the objects of the Kubernetes API
 * @throws StoreError
 */
export async function storeRelease(context: MemberContext, objects: Store): Promise<void> {
  if (readFeatures(context.replica.machine.view).includes(releaseFeature)) return;
  const value = new TextEncoder().encode(servedRelease);
  const success = [{ operation: 'put', key: releaseKey, value }] as const;
  await context.store.transact({ success });
  if (context.settings.now.datastore.etcd) await objects.transact({ success });
  await addFeatures(context, [releaseFeature]);
}
