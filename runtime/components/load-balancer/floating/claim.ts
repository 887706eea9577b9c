/**
 * A claim travels in every ARP or NDP packet for a floating address. Its bytes are the cluster's tag (6), the
 * revision of the sender's lease or 0 (6), whether the sender holds the address (1), and its rank (5). Claims
 * are written in hexadecimal, and the greater text wins. Pure.
 */
import { hash } from 'node:crypto';

export interface Claimant {
  readonly tag: string;
  readonly rank: string;
}

/** Each address has its own fixed order of nodes, which spreads the addresses over them. */
export function claimantOf(clusterId: string, nodeId: string, address: string): Claimant {
  return {
    tag: hash('sha256', clusterId).slice(0, 12),
    rank: hash('sha256', `${nodeId} ${address}`).slice(0, 10),
  };
}

export function writeClaim({ tag, rank }: Claimant, revision: number, isHolding: boolean): string {
  return `${tag}${revision.toString(16).padStart(12, '0')}${isHolding ? '01' : '00'}${rank}`;
}

export function revisionOf(claim: string | undefined): number {
  return claim === undefined ? 0 : Number.parseInt(claim.slice(12, 24), 16);
}
