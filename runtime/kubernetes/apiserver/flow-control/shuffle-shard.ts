/**
 * Chooses a few queues of a priority level for a flow, by the flow's hash. If a flow fills its queues, most
 * other flows still have a queue that is not full. (k8s.io/apiserver/pkg/util/shufflesharding) Pure.
 */

import { recentResults } from '../../../base/recent-results.ts';

/** Arithmetic with 64 bits is slow, so the results for this many flows are kept. */
export const recentFlows = 256;

export function hashFlow(schema: string, distinguisher: string): bigint {
  return recentHash(`${schema}\u0000${distinguisher}`);
}

const recentHash = recentResults(recentFlows, hashText);

/** 64-bit FNV-1a, with its bits mixed. */
function hashText(text: string): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of Buffer.from(text)) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  }
  // For short names, the low bits of FNV hashes are similar, so mix the bits.
  hash ^= hash >> 33n;
  hash = BigInt.asUintN(64, hash * 0xff51afd7ed558ccdn);
  return hash ^ (hash >> 33n);
}

/**
 * @param handSize the number of queues to choose, at most `queues`.
 * @returns distinct queue indices
 */
export function dealHand(hash: bigint, queues: number, handSize: number): readonly number[] {
  const hand: number[] = [];
  let rest = hash;
  for (let dealt = 0; dealt < Math.min(handSize, queues); dealt += 1) {
    const left = BigInt(queues - dealt);
    let card = Number(rest % left);
    rest /= left;
    // `card` is an index among the queues that are not chosen yet. Skip the chosen ones to get the real
    // index.
    for (const taken of [...hand].sort((a, b) => a - b)) if (taken <= card) card += 1;
    hand.push(card);
  }
  return hand;
}
