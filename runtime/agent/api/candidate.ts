/** This process as a candidate for the leases of controllers and components. */

import { randomUUID } from '../../base/host/random.ts';
import { leaderLeases } from '../../cluster/members/features.ts';
import type { NodeServices } from '../../components/component.ts';
import { type ExclusiveLease, openExclusiveLease } from '../../datastore/exclusive-lease.ts';
import { candidateIdentity, isLostHolder } from './candidate-identity.ts';

export interface Candidate {
  readonly identity: string;
  readonly claimOf: (name: string) => ExclusiveLease;
  /** False while members of an earlier version need Lease objects instead. */
  readonly usesClaims: () => boolean;
}

const maxScale = 5;

export function openCandidate({ store, members, credentials, config }: NodeServices): Candidate {
  const identity = candidateIdentity(credentials().nodeId, randomUUID());
  const isLost = (holder: string): boolean => isLostHolder(holder, identity, members.known());
  // Slow machines have a long election timeout. They also answer renewals late.
  const scale = Math.min(maxScale, Math.ceil(config().datastore.electionMilliseconds / 1_000));
  return {
    identity,
    claimOf: (name) => openExclusiveLease({ store, name, identity, isLost, scale }),
    usesClaims: () => members.hasFeature(leaderLeases),
  };
}
