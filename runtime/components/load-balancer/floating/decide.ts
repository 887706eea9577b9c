/**
 * Decides, once a tick, what this node does about one floating address. A node takes an address only after
 * unanswered ARP probes, with or without a quorum. The lease decides between nodes that want it. Pure.
 */
import { type Claimant, revisionOf, writeClaim } from './claim.ts';
import type { Timing } from './timing.ts';

/** The helper’s observations since its last report. */
export interface Report {
  readonly isHeld: boolean;
  /** Another machine or device that uses the address, in hexadecimal. */
  readonly mac?: string;
  /** The greatest claim in announcements. */
  readonly holder?: string;
  /** The greatest claim in probes. */
  readonly candidate?: string;
}

export interface Lease {
  readonly revision: number;
  /** `lost`: another node, which the leader does not reach. */
  readonly owner: 'self' | 'other' | 'lost';
}

export interface Observed {
  readonly claimant: Claimant;
  readonly canServe: boolean;
  /** Null before the helper's first report. */
  readonly report: Report | null;
  readonly hasQuorum: boolean;
  /** Without a quorum, the last one that was read. */
  readonly lease: Lease | null;
}

export interface State {
  /** Ticks since somebody else used the address. */
  readonly quietTicks: number;
  /** Ticks since another node announced it. */
  readonly unannouncedTicks: number;
  /** Unanswered probes in a row. */
  readonly probes: number;
  /** Ticks for which a better candidate may still go first. */
  readonly yieldTicks: number;
  /** Ticks with a quorum in which the holder did not have the lease. */
  readonly unleasedTicks: number;
  /** The revision in the last announcement, and the newest one in any packet. */
  readonly holderRevision: number;
  readonly heardRevision: number;
  readonly leaseRevision: number;
}

export interface Decision {
  readonly state: State;
  /** `listen` and `probe` give the address up. `keep` never adds it. */
  readonly action: 'listen' | 'probe' | 'take' | 'keep';
  readonly claim: string;
  readonly lease: 'acquire' | 'release' | null;
}

const neededProbes = 3;
export const initialState: State = {
  quietTicks: Number.POSITIVE_INFINITY,
  unannouncedTicks: Number.POSITIVE_INFINITY,
  probes: 0,
  yieldTicks: 0,
  unleasedTicks: 0,
  holderRevision: 0,
  heardRevision: 0,
  leaseRevision: 0,
};

type Step = readonly [Decision['action'], Decision['lease']?];

export function decide(before: State, observed: Observed, timing: Timing): Decision {
  const state = absorb(before, observed, timing);
  const [action, lease = null] = choose(before, state, observed, timing);
  // The helper refuses `take` if it has heard anything. One more probe must then follow.
  const probes = { listen: 0, keep: 0, probe: state.probes + 1, take: neededProbes - 1 }[action];
  const claim = writeClaim(observed.claimant, ownRevision(observed), action === 'take' || action === 'keep');
  return { state: { ...state, probes }, action, claim, lease };
}

function absorb(before: State, observed: Observed, { lateTicks }: Timing): State {
  const { isHeld, mac, holder, candidate = '' } = observed.report ?? { isHeld: false };
  const leaseRevision = observed.lease?.revision ?? 0;
  const isSameLease = leaseRevision === before.leaseRevision;
  const isOutranked = candidate > writeClaim(observed.claimant, ownRevision(observed), false);
  const unannouncedTicks = holder === undefined ? before.unannouncedTicks + 1 : 0;
  const holderRevision = holder === undefined ? before.holderRevision : revisionOf(holder);
  const isUnleased = isHeld
    ? ownRevision(observed) === 0
    : unannouncedTicks <= 2 * lateTicks && (leaseRevision === 0 || holderRevision < leaseRevision);
  return {
    quietTicks: mac === undefined ? before.quietTicks + 1 : 0,
    unannouncedTicks,
    probes: mac !== undefined || isOutranked ? 0 : before.probes,
    yieldTicks: isOutranked ? neededProbes : Math.max(0, before.yieldTicks - 1),
    unleasedTicks: observed.hasQuorum && isSameLease && isUnleased ? before.unleasedTicks + 1 : 0,
    holderRevision,
    heardRevision: Math.max(before.heardRevision, holderRevision, revisionOf(candidate || undefined)),
    leaseRevision,
  };
}

function choose(before: State, state: State, observed: Observed, timing: Timing): Step {
  const { canServe, report, hasQuorum, lease } = observed;
  const isOwner = ownRevision(observed) > 0;
  if (!canServe) return ['listen', isOwner ? 'release' : null];
  // The address may still be there from the agent's last run.
  if (report === null) return ['keep'];
  if (!report.isHeld) return approach(state, observed, timing);
  if (!hasQuorum || isOwner) return ['keep'];
  if (lease === null) return ['keep', 'acquire'];
  if (before.leaseRevision !== 0 && lease.revision !== before.leaseRevision) return ['listen'];
  // This node took the address without a quorum. If the owner of the lease lived, it would be heard by now.
  return ['keep', state.unleasedTicks > timing.lateTicks ? 'acquire' : null];
}

/** For a node that could serve the address, but does not hold it. */
function approach(state: State, observed: Observed, { lateTicks, patienceTicks }: Timing): Step {
  const { hasQuorum, lease } = observed;
  const isOwner = ownRevision(observed) > 0;
  if (state.yieldTicks > 0) return ['listen'];
  // The owner's probes make another node give the address up. A foreign device stays.
  const displaces = isOwner && state.unannouncedTicks <= 2 * lateTicks;
  if (state.quietTicks < lateTicks && !displaces)
    return ['listen', !isOwner && state.unleasedTicks > lateTicks + patienceTicks ? 'acquire' : null];
  if (isOwner || !hasQuorum) return [state.probes >= neededProbes ? 'take' : 'probe'];
  // Nodes that never hear each other's ARP would otherwise take the lease from each other without end.
  if (lease?.owner === 'other' && state.heardRevision < lease.revision) return ['listen'];
  // The datastore does not answer, probably because the lost holder was its leader.
  if (state.probes > 2 * neededProbes) return ['take'];
  return ['probe', state.probes >= neededProbes - 1 ? 'acquire' : null];
}

function ownRevision({ hasQuorum, lease }: Observed): number {
  return hasQuorum && lease?.owner === 'self' ? lease.revision : 0;
}
