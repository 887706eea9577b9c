/**
 * Discovery yields hints: endpoints where a machine of the cluster may listen. Anybody can send a hint, so it
 * proves nothing: it only makes a node try to connect. The machine that answers has to prove that it knows
 * the enrolment secret (`forming.ts`), or prove its identity (`peer-finder.ts`).
 */
import type { Endpoint } from '../../peers/endpoint.ts';
import type { NodeId } from '../../raft/types.ts';

/**
 * The source of a hint. From the least to the most reliable: `heard` by multicast DNS; `lookedUp` in DNS;
 * `proved`, that is, reported by a machine that has proved knowledge of the enrolment secret; `configured`.
 */
export type HintOrigin = 'heard' | 'lookedUp' | 'proved' | 'configured';

export interface Hint {
  readonly endpoint: Endpoint;
  /** The node that is said to listen there; null if the hint names none. */
  readonly id: NodeId | null;
  readonly origin: HintOrigin;
}

/** A running source of hints, such as multicast DNS. It repeats hints that are still valid. */
export interface HintSource {
  /** True makes the source look often, because a peer is missing. False makes it look seldom. */
  setEager(eager: boolean): void;
  /** Messages that tell the operator why the source cannot find anything. */
  problems(): readonly string[];
  close(): void;
}
