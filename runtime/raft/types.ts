/**
 * The types of the consensus core: its inputs (messages, ticks, proposals) and its output (`Ready`). All of
 * them are plain data. The section numbers in this folder refer to Ongaro's dissertation "Consensus: Bridging
 * Theory and Practice" (2014).
 */

declare const brand: unique symbol;
type Brand<T, Name extends string> = T & { readonly [brand]: Name };

/** A Raft term. Terms never go down. */
export type Term = Brand<number, 'Term'>;
/** The position of an entry in the log. The first entry has index 1; 0 means "before the log". */
export type LogIndex = Brand<number, 'LogIndex'>;
/** A node's identity: 16 lower-case hexadecimal digits, derived from its public key. */
export type NodeId = Brand<string, 'NodeId'>;

/**
 * The content of an entry: a command for the state machine, a configuration, or nothing (the first entry of a
 * new leader).
 */
export type EntryKind = 'command' | 'configuration' | 'empty';

export interface Entry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  /** The bytes of a command or of an encoded configuration (`encodeConfiguration`); else empty. */
  readonly data: Uint8Array;
}

/**
 * The members of the cluster. While `outgoing` is not empty, the configuration is joint (section 4.3): a
 * decision needs a majority of `voters` and a majority of `outgoing`. Learners receive the log but do not
 * vote.
 */
export interface Configuration {
  readonly voters: readonly NodeId[];
  readonly outgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
}

/** The state that must be on disk before any message that depends on it is sent (section 3.8). */
export interface HardState {
  readonly term: Term;
  readonly vote: NodeId | null;
  /**
   * A hint: the true commit index may be higher. Exception: after a node has discarded its log, this is the
   * end of the old log. The node then takes no part in elections until its new log reaches this index.
   */
  readonly commit: LogIndex;
}

/** The position of a snapshot in the log, and the configuration at that position. */
export interface SnapshotMeta {
  readonly index: LogIndex;
  readonly term: Term;
  readonly configuration: Configuration;
}

interface Addressed {
  readonly from: NodeId;
  readonly to: NodeId;
  /**
   * The sender's term. Exception: a pre-vote request, and a response that grants it, contain the term that
   * the candidate wants to begin.
   */
  readonly term: Term;
}

export interface VoteRequest extends Addressed {
  readonly type: 'voteRequest';
  readonly preVote: boolean;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /**
   * True if a leader asked for the election (leadership transfer). Receivers then vote even if their leader
   * is alive.
   */
  readonly transfer: boolean;
}

export interface VoteResponse extends Addressed {
  readonly type: 'voteResponse';
  readonly preVote: boolean;
  readonly granted: boolean;
}

export interface AppendRequest extends Addressed {
  readonly type: 'appendRequest';
  /**
   * Identifies the leader's replication stream to this node. The response repeats it, so that late responses
   * to an earlier stream are recognised and ignored.
   */
  readonly session: number;
  readonly previousIndex: LogIndex;
  readonly previousTerm: Term;
  readonly entries: readonly Entry[];
  readonly commit: LogIndex;
}

export interface AppendResponse extends Addressed {
  readonly type: 'appendResponse';
  readonly session: number;
  readonly accepted: boolean;
  /**
   * If accepted: the last index that is now known to match. If rejected: the `previousIndex` that did not
   * match.
   */
  readonly index: LogIndex;
  /**
   * If rejected: the highest index at which the follower's log may still match. `hintTerm` is the term at
   * this index in the follower's log.
   */
  readonly hintIndex: LogIndex;
  readonly hintTerm: Term;
}

export interface Heartbeat extends Addressed {
  readonly type: 'heartbeat';
  readonly session: number;
  readonly commit: LogIndex;
  /** The leader's newest round of heartbeats for reads; 0 before the first. The response repeats it. */
  readonly readRound: number;
}

export interface HeartbeatResponse extends Addressed {
  readonly type: 'heartbeatResponse';
  readonly session: number;
  readonly readRound: number;
}

/**
 * Tells a follower to install a snapshot. The core sends this message after `snapshotSent`, when the driver
 * has already delivered the snapshot's bytes.
 */
export interface InstallSnapshot extends Addressed {
  readonly type: 'installSnapshot';
  readonly session: number;
  readonly snapshot: SnapshotMeta;
}

export interface ReadIndexRequest extends Addressed {
  readonly type: 'readIndexRequest';
  readonly context: string;
}

export interface ReadIndexResponse extends Addressed {
  readonly type: 'readIndexResponse';
  readonly context: string;
  /** Null if the leader could not confirm the read, for example because it stepped down. Ask again. */
  readonly index: LogIndex | null;
}

export interface TimeoutNow extends Addressed {
  readonly type: 'timeoutNow';
}

export type Message =
  | VoteRequest
  | VoteResponse
  | AppendRequest
  | AppendResponse
  | Heartbeat
  | HeartbeatResponse
  | InstallSnapshot
  | ReadIndexRequest
  | ReadIndexResponse
  | TimeoutNow;

export type RaftRole = 'follower' | 'preCandidate' | 'candidate' | 'leader';

/** The leader's view of another node's log. */
export interface Progress {
  readonly id: NodeId;
  readonly match: LogIndex;
  readonly next: LogIndex;
  readonly state: 'probe' | 'replicate' | 'snapshot';
  /** Ticks since the leader last heard from the node. The driver decides how long a tick is. */
  readonly silentTicks: number;
}

export interface RaftStatus {
  readonly id: NodeId;
  readonly role: RaftRole;
  readonly term: Term;
  readonly leader: NodeId | null;
  readonly commit: LogIndex;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  readonly firstIndex: LogIndex;
  /** Size of the entries in memory. */
  readonly logBytes: number;
  readonly configuration: Configuration;
  /**
   * Whether a configuration change is in progress: its entry is not committed, or the configuration is joint.
   */
  readonly changing: boolean;
  /** On the leader only, else empty. Sorted by id. */
  readonly progress: readonly Progress[];
  readonly transferTarget: NodeId | null;
}

/**
 * The driver's next piece of work:
 * 1. Send `messages` at once. They do not depend on unsaved state.
 * 2. Make `hardState`, `snapshot` and `entries` durable, in this order. The entries replace everything in the
 *    log from their first index on.
 * 3. Then send `messagesAfterPersist` and call `persisted(ready.number)`.
 * 4. Apply `committed` in order. This need not wait for steps 2 and 3: these entries are already durable on a
 *    majority. The driver may take several `Ready`s before an earlier one is durable. They become durable in
 *    order.
 */
export interface Ready {
  /** Counts the Readys of this core, from 1. */
  readonly number: number;
  readonly messages: readonly Message[];
  readonly hardState: HardState | null;
  /**
   * A snapshot that the core accepted, and whose bytes this node's driver has already received. It replaces
   * the state machine and the whole log.
   */
  readonly snapshot: SnapshotMeta | null;
  readonly entries: readonly Entry[];
  readonly messagesAfterPersist: readonly Message[];
  readonly committed: readonly Entry[];
  /**
   * Reads that can be served as soon as the applied index has reached `index`. If `index` is null, the read
   * failed: ask again.
   */
  readonly reads: readonly { readonly context: string; readonly index: LogIndex | null }[];
  /**
   * Nodes that need a snapshot. The driver makes and delivers one, then calls `snapshotSent` or
   * `snapshotFailed`.
   */
  readonly snapshotsToSend: readonly { readonly to: NodeId; readonly session: number }[];
}

/** The result of a proposal. If it was refused: the leader to ask, if known, or the reason to wait. */
export type ProposalOutcome =
  | { readonly kind: 'accepted'; readonly index: LogIndex; readonly term: Term }
  | { readonly kind: 'notLeader'; readonly leader: NodeId | null }
  | { readonly kind: 'busy'; readonly reason: string };
