/** This process as a candidate for the leases of controllers and components. */

import { randomUUID } from '../../base/host/random.ts';
import { electionFeature } from '../../base/previous-version.ts';
import type { NodeServices } from '../../components/component.ts';
import { type ExclusiveLease, openExclusiveLease } from '../../datastore/exclusive-lease.ts';
import { candidateIdentity, isLostHolder } from './candidate-identity.ts';

export interface Candidate {
  readonly identity: string;
  readonly lockOf: (name: string) => ExclusiveLease;
}

const maxScale = 5;
/** A machine that takes longer to load the agent's code gets longer leases. */
const usualLoadMilliseconds = 4_000;

export function openCandidate(
  { store, members, credentials, config }: NodeServices,
  loadMilliseconds = 0,
): Candidate {
  const identity = candidateIdentity(credentials().nodeId, randomUUID());
  const isLost = (holder: string): boolean => isLostHolder(holder, identity, members.known());
  // Slow machines answer renewals late.
  const slowness = [
    config().datastore.electionMilliseconds / 1_000,
    loadMilliseconds / usualLoadMilliseconds,
  ];
  const scale = Math.min(maxScale, Math.ceil(Math.max(...slowness)));
  return {
    identity,
    lockOf: (name) => {
      const lease = openExclusiveLease({ store, name, identity, isLost, scale });
      return { ...lease, hold: async () => (members.hasFeature(electionFeature) ? lease.hold() : 'taken') };
    },
  };
}
