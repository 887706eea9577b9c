/**
 * The forms of a migration, and of an obstacle to an update. A migration is recorded as done only after its
 * last write. So it runs again after a power cut or a change of the leader, and must accept its own result.
 */
import type { Log } from '../base/logging/log.ts';
import type { MemberContext } from '../cluster/member-context.ts';
import type { Config } from '../config/schema.ts';
import type { Store } from '../datastore/store.ts';
import type { ApiClient } from '../kubernetes/client/api-client.ts';

export interface Migration<Context> {
  /** The name in the list of finished migrations. Never change it. */
  readonly name: string;
  /** It runs when every member has passed its trial with this protocol (`base/protocol.ts`). */
  readonly protocol: number;
  readonly run: (context: Context) => Promise<void>;
}

/** Changes the cluster's own records. It runs on the leader, before the migrations of objects. */
export type ClusterMigration = Migration<{
  readonly member: MemberContext;
  /** The datastore with the objects of the Kubernetes API, which can be an external etcd. */
  readonly objects: Store;
}>;

/** Changes objects of the Kubernetes API, with all rights. It runs on one node, beside the controllers. */
export type ObjectMigration = Migration<{ readonly client: ApiClient; readonly log: Log }>;

/** The data of a machine, read without a change, before the agent starts. */
export interface StoredSite {
  readonly config: Config;
  /** Returns a value of the datastore, also one below `ownPrefix`; null if the key does not exist. */
  readonly get: (key: string) => Promise<Uint8Array | null>;
  /** Returns the objects below a key such as `/registry/ingress/`. Secrets cannot be read. */
  readonly objects: (prefix: string) => Promise<readonly unknown[]>;
}

/**
 * Finds something on a running site that this version would break, and that a person must change first. The
 * update then fails before this version has written anything.
 * @returns for each finding, full sentences that name the object and the step to take
 */
export type Obstacle = (site: StoredSite) => Promise<readonly string[]>;
