/** The options of a member node. */

import type { Log } from '../../base/logging/log.ts';
import type { Problem } from '../../base/problems/problem.ts';
import type { CertificateThread } from '../../cluster/certificates/thread.ts';
import type { Candidates } from '../../cluster/discovery/candidates.ts';
import type { EnrolAnswer } from '../../cluster/enrolment/enrolment.ts';
import type { Identity } from '../../cluster/identity.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import type { Membership } from '../../cluster/members/membership.ts';
import type { ClusterRanges } from '../../cluster/network/ranges-record.ts';
import type { ConfigInForce } from '../../config/cluster-settings.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import type { Store } from '../../datastore/store.ts';
import type { SecretKeys } from '../../peers/secret.ts';
import type { Credentials } from '../../peers/trust.ts';

export interface MemberNodeOptions {
  readonly config: ConfigInForce;
  readonly identity: Identity;
  readonly membership: Membership;
  /** Addresses of other members, in addition to those on disk. */
  readonly members: EnrolAnswer['members'];
  readonly port: number;
  readonly log: Log;
  readonly certificates: CertificateThread;
  /** The keys from the enrolment secret; null if the configuration has none. */
  readonly secretKeys: SecretKeys | null;
  /**
   * Called when the cluster has stored the key that is derived from the secret. From then on, this machine no
   * longer needs the secret. May be called several times.
   */
  readonly onSecretKept: () => void;
  /** Possible addresses of other nodes, from discovery. */
  readonly candidates: Candidates;
  /** Called with true if a peer is missing and discovery should search more often. */
  readonly onSearching: (searching: boolean) => void;
  readonly problems: () => readonly Problem[];
  /** Called when the certificate was renewed. New connections must use the new certificate. */
  readonly onRenewed: (credentials: Credentials) => void;
  /** Called when the keys of the Kubernetes API are known, or were replaced. */
  readonly onApiKeys: (keys: ApiKeys) => void;
  /** Called when settings of the cluster have changed. */
  readonly onSettings: (now: LiveConfig) => void;
  /** Called when the cluster's ranges of addresses are known, or have changed. */
  readonly onRanges: (ranges: ClusterRanges) => void;
  /** The external datastore for users' data; null if the embedded datastore is used. */
  readonly externalStore: Store | null;
  readonly onFatal: (message: string) => void;
}
