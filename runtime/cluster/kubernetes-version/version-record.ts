/** The record of the version of Kubernetes for which the cluster's objects are written. */
import { servedKubernetes } from '../../base/kubernetes-version.ts';
import type { Store } from '../../datastore/store.ts';
import type { MemberContext } from '../member-context.ts';
import { addFeatures, readFeatures } from '../members/features.ts';
import { ownPrefix } from '../own-records.ts';

export const kubernetesKey = new TextEncoder().encode(`${ownPrefix}kubernetes`);

/** Members report this feature, and the cluster switches it on after it has stored the record. */
export const kubernetesFeature = `kubernetes-${servedKubernetes}`;

/**
 * Stores the record, also in an external etcd. The feature comes last, so an interrupted call is repeated.
 * @param objects the datastore with the objects of the Kubernetes API
 * @throws StoreError
 */
export async function storeKubernetesVersion(context: MemberContext, objects: Store): Promise<void> {
  if (readFeatures(context.replica.machine.view).includes(kubernetesFeature)) return;
  const value = new TextEncoder().encode(servedKubernetes);
  const success = [{ operation: 'put', key: kubernetesKey, value }] as const;
  await context.store.transact({ success });
  if (context.settings.now.datastore.etcd) await objects.transact({ success });
  await addFeatures(context, [kubernetesFeature]);
}
