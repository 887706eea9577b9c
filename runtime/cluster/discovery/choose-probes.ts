/** Chooses the endpoints that a member tries in order to find its peers again. Pure. */
import type { Endpoint } from '../../peers/endpoint.ts';
import type { NodeId } from '../../raft/types.ts';
import type { Candidate } from './candidates.ts';

export interface ProbeObservation {
  readonly candidates: readonly Candidate[];
  /** Peers that do not answer at their known addresses. */
  readonly missing: readonly NodeId[];
  readonly isMember: (id: NodeId) => boolean;
  /**
   * Whether the address book lists `endpoint` for the node `id`. Then no probe is needed: every connection to
   * that node tries the endpoint anyway.
   */
  readonly knows: (id: NodeId, endpoint: Endpoint) => boolean;
  readonly attempts: ReadonlyMap<string, Attempt>;
  /** Whether a peer went missing only a short time ago. The pauses between attempts are then short. */
  readonly eager: boolean;
  readonly now: number;
}

export interface Attempt {
  readonly at: number;
  /** A node of this cluster answered. */
  readonly answered: boolean;
}

const eagerMilliseconds = 3_000;
const calmMilliseconds = 30_000;
/**
 * The pause before an endpoint is probed again after a node of this cluster has answered there. It must be
 * probed again, because another node may have taken over the address.
 */
const answeredMilliseconds = 60_000;
/**
 * Maximum number of endpoints that are tried in one round. Strangers can announce endpoints, so this also
 * limits the connections that they can cause.
 */
const maxProbes = 4;

/**
 * Chooses endpoints that discovery found for members, but that the address book does not list. While a peer
 * is missing, also chooses endpoints whose node is unknown (`id` is null). The endpoints of missing peers
 * come first, then those of unknown nodes, then the others. Within each group, the least recently tried
 * endpoint comes first.
 */
export function chooseProbes(observation: ProbeObservation): Candidate[] {
  const { candidates, attempts, missing, now } = observation;
  const triedAt = ({ key }: Candidate): number => attempts.get(key)?.at ?? Number.NEGATIVE_INFINITY;
  const promise = ({ id }: Candidate): number => (id === null ? 1 : missing.includes(id) ? 0 : 2);
  return candidates
    .filter((candidate) => isPromising(candidate, observation))
    .filter((candidate) => now - triedAt(candidate) >= pause(attempts.get(candidate.key), observation.eager))
    .toSorted((a, b) => promise(a) - promise(b) || triedAt(a) - triedAt(b))
    .slice(0, maxProbes);
}

function isPromising({ id, endpoint }: Candidate, { missing, isMember, knows }: ProbeObservation): boolean {
  return id === null ? missing.length > 0 : isMember(id) && !knows(id, endpoint);
}

function pause(attempt: Attempt | undefined, eager: boolean): number {
  if (attempt === undefined) return 0;
  if (attempt.answered) return answeredMilliseconds;
  return eager ? eagerMilliseconds : calmMilliseconds;
}
