/** Opens the datastore for users' data, if it is not the embedded one. */
import type { Config } from '../../config/schema.ts';
import { realDependencies } from '../../datastore/clock.ts';
import type { Store } from '../../datastore/store.ts';

/**
 * Returns the external etcd that the configuration names; null if the embedded datastore is used. The
 * cluster's own records (members, certificates) are always in the embedded datastore, because machines must
 * be able to form a cluster before anything else exists.
 */
export async function openExternalStore({ datastore }: Config): Promise<Store | null> {
  if (datastore.etcd === undefined) return null;
  // The gRPC client is loaded only here, because it needs several megabytes.
  const { openEtcdStore } = await import('../../datastore/etcd/etcd-store.ts');
  return openEtcdStore({ ...datastore.etcd, dependencies: realDependencies });
}
