/** The objects that all modules of a member node share. */

import type { Log } from '../base/logging/log.ts';
import type { Replica } from '../datastore/replica.ts';
import type { Store } from '../datastore/store.ts';
import type { RpcLinks } from '../peers/rpc-links.ts';
import type { NodeId } from '../raft/types.ts';
import type { AddressKeeper } from './address-keeper.ts';
import type { CertificateThread } from './certificates/thread.ts';
import type { ClusterClock } from './cluster-clock.ts';
import type { EnrolmentKeeper } from './enrolment/key.ts';
import type { Identity } from './identity.ts';
import type { SealingKeeper } from './keys/sealing-key.ts';
import type { RemovedKeeper } from './members/removed-keeper.ts';
import type { RangesKeeper } from './network/ranges-keeper.ts';
import type { SettingsKeeper } from './settings-keeper.ts';

export interface MemberContext {
  readonly identity: Identity;
  readonly version: string;
  readonly clusterName: string;
  readonly clusterId: string;
  /** `cluster.expect`. */
  readonly expect: number;
  readonly sealing: SealingKeeper;
  /** The cluster's present settings. */
  readonly settings: SettingsKeeper;
  /** The cluster's ranges of addresses. */
  readonly ranges: RangesKeeper;
  readonly enrolmentKey: EnrolmentKeeper;
  readonly clock: ClusterClock;
  readonly certificates: CertificateThread;
  /** A prefix of the hash of the CA that signed this node's certificate. */
  readonly ownAuthority: () => string;
  /** The digest of the keys that this node has for the secrets of the Kubernetes API (`keysDigest`). */
  readonly knownApiKeys: () => string;
  readonly failureDomain: string | null;
  readonly weight: number;
  readonly isWitness: boolean;
  /** Whether the running version is on trial: the machine may still return to the previous version. */
  readonly isOnTrial: () => boolean;
  /** The port on which this node listens for peers. */
  readonly port: number;
  readonly replica: Replica;
  readonly store: Store;
  readonly rpc: RpcLinks;
  /**
   * How long a node has been unreachable for consensus messages; null if there is a connection, or if no
   * connection was attempted.
   */
  readonly unreachableMilliseconds: (id: NodeId) => number | null;
  readonly addresses: AddressKeeper;
  /** The nodes that were removed from the cluster. */
  readonly removed: RemovedKeeper;
  readonly log: Log;
}
