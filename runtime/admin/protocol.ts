/**
 * The local administration protocol: one JSON object per line, over the unix socket and over a hypervisor's
 * console device. A console is a single stream that may also carry unrelated output. Therefore every answer
 * has the id of its request. A line is skipped unless it is JSON and has the id of a known request.
 */
import type { Problem } from '../base/problems/problem.ts';

/** Parameters as they arrive. Any program can send them. */
export type UncheckedParams = Readonly<Record<string, unknown>>;

export interface AdminRequest {
  readonly id: string;
  readonly method: string;
  readonly params: UncheckedParams;
}

export type AdminAnswer =
  | { readonly id: string; readonly result: unknown }
  | { readonly id: string; readonly error: { readonly code: string; readonly message: string } }
  /** One item of a stream (`kv.watch`). A result or an error ends the stream. */
  | { readonly id: string; readonly event: unknown };

/**
 * For each remote operator, the agent opens a connection to its own socket. The first request on that
 * connection uses this method. That request names the operator, and gets no answer.
 */
export const operatorMethod = 'operator';

/** The longest line that either side accepts. */
export const maxLineCharacters = 8 * 1024 * 1024;

/** An event that tells a person how a request advances. */
export interface Progress {
  readonly text: string;
}

export type NodeRole = 'voter' | 'standby' | 'spare';

/**
 * The output of `trivet status --json`. `revision` and the indexes are those of the datastore. An outdated
 * agent may omit each optional field, and `trivet status` must still show its answer.
 */
export interface ClusterStatus {
  /** Set if the cluster has a leader that this node does not reach, although it reaches another voter. */
  readonly isCutOff?: boolean;
  /** Set if this version does not run the site, in full sentences (`agent/refusing.ts`). */
  readonly refusal?: string;
  /** The protocol that every member speaks, and has passed its trial with. Read it with `protocolOf`. */
  readonly protocol?: number;
  /** The essential components that have just failed on this node. Missing if there are none. */
  readonly failingComponents?: readonly string[];
  /** The state of each enabled addon on this node, for the trial of an update. Missing if there are none. */
  readonly addonStates?: Readonly<Record<string, 'working' | 'waiting' | 'failing'>>;
  readonly clusterName: string;
  /** null until the node is a member. */
  readonly clusterId: string | null;
  readonly highAvailability: boolean;
  /** The number of machines that the site is meant to have: the leader's `cluster.expect`, but at most 3. */
  readonly expectedNodes?: number;
  /** How many nodes may fail at the same time without stopping the cluster. */
  readonly survives: number;
  /** If the cluster is not highly available: the reason, and what to do. */
  readonly reason: string | null;
  /** The leader's node id. */
  readonly leader: string | null;
  readonly revision: number;
  readonly nodes: readonly NodeStatus[];
  /** The node that answers. */
  readonly self: {
    readonly id: string;
    readonly name: string;
    /**
     * SHA-256 of the node's public key (SPKI), as 64 hexadecimal digits. It begins with the node id.
     */
    readonly fingerprint?: string;
    /**
     * `waiting`: nobody has told this machine yet which cluster it belongs to. `blank`: it knows its cluster,
     * but is not a member yet. `removed`: its cluster refuses it because it was removed. `copy`: its cluster
     * refuses it because another machine has the same identity.
     */
    readonly state: 'waiting' | 'blank' | 'member' | 'removed' | 'copy';
  };
  /**
   * The median of the nodes' clocks, in milliseconds since 1970. Null if the status does not come from the
   * leader.
   */
  readonly time?: number | null;
  /** Features that are enabled because every member's version supports them. */
  readonly features?: readonly string[];
  /** Problems that a person should know about and act on, in full sentences. */
  readonly warnings: readonly string[];
  /** The warnings as data, and the problems that `nodes`, `reason` and `system` show. */
  readonly problems?: readonly Problem[];
  /**
   * The system status of the answering node; null if that node does not run a Trivet image. The other nodes'
   * systems are not included.
   */
  readonly system?: SystemStatus | null;
}

/** A part of a device's log (`logs`). */
export interface LogsAnswer {
  /** Whether further messages are ready after the cursor. */
  readonly hasMore?: boolean;
  /** Whole lines. */
  readonly text: string;
  /** The position after the last message, from which a later request can continue; null if it is unknown. */
  readonly cursor: string | null;
}

/** The state of a service on the machine (`system.services`), as systemd reports it. */
export interface ServiceState {
  readonly name: string;
  readonly description: string;
  /** Such as `active`, `inactive` or `failed`. */
  readonly state: string;
  /** Such as `running`, `exited` or `dead`. */
  readonly detail: string;
  /** `success`, or why the service failed. */
  readonly result: string;
  readonly restarts: number;
}

/** The versions of the system in the machine's two slots (`update.status`). */
export interface SystemStatus {
  readonly name: string;
  readonly version: string;
  readonly architecture: string;
  readonly target: string;
  readonly keys: 'development' | 'operator';
  /** The fingerprint of the image's update key. Left out if the image has none. */
  readonly keyFingerprint?: string;
  /** The slot that runs; null if it is unknown. */
  readonly slot: 'a' | 'b' | null;
  readonly state: 'good' | 'trial' | 'unknown';
  readonly other: OtherSlot | null;
  /** The result of the last attempt to install an update since the machine started. */
  readonly lastUpdate: { readonly ok: boolean; readonly message: string } | null;
  /** Why the boot loader was or was not replaced since the machine started. Left out if it was up to date. */
  readonly bootLoader?: { readonly ok: boolean; readonly message: string };
  /** Names the fields above that could not be read, and why. */
  readonly problem: string | null;
}

/** The slot that is not running. */
export interface OtherSlot {
  readonly slot: 'a' | 'b';
  /** `staged`: a rollout has installed the version, but no restart tries it yet. */
  readonly state: 'empty' | 'good' | 'staged' | 'trial' | 'failed';
  readonly version: string | null;
  /** Set if the version awaits its trial, and no operator has installed it. */
  readonly isOfRollout?: boolean;
  /** Left out if the trial has recorded none, as after panics or power cuts. */
  readonly failure?: TrialFailure;
}

/** `reason` is a sentence. */
export type TrialFailure =
  | { readonly kind: 'unhealthy'; readonly reason: string }
  | {
      readonly kind: 'noContact';
      readonly reason: string;
      readonly lost: readonly ('peer' | 'source' | 'router')[];
    };

/** The answer to `update.rollout`: the updates of the whole cluster. */
export interface RolloutAnswer {
  /** The URLs of the update sources that the machines' images name. */
  readonly sources: readonly string[];
  /** After `now`: the origins of the releases that have waited for a window. */
  readonly begun?: readonly string[];
  readonly paused: boolean;
  /** The highest version that an operator allows; null if there is no limit. */
  readonly pin: string | null;
  /** A sentence that says what the cluster does or waits for. Empty if there is no update source. */
  readonly text: string;
  /** Problems, as full sentences. */
  readonly problems: readonly string[];
  readonly machines: readonly {
    readonly name: string;
    /**
     * Null if the machine does not run an image of Trivet, or runs a version that does not support
     * cluster-wide updates.
     */
    readonly version: string | null;
    readonly state: string;
    /** Whether its application has yet to pass its trial. */
    readonly isUnproven?: boolean;
  }[];
  /** The verdicts on the applications of recent versions. */
  readonly verdicts?: readonly {
    readonly origin: string;
    readonly outcome: string;
    readonly reason: string;
  }[];
  /** The versions that have failed, or that a machine could not install. */
  readonly failures?: readonly { readonly version: string; readonly node: string; readonly reason: string }[];
  /** The version from an operator's file, until all machines run it or it has failed. */
  readonly offered?: string | null;
}

/**
 * The answer to `system.reset`. If `done` is false, the machine was not reset, and `plan` says what a reset
 * would delete.
 */
export interface ResetAnswer {
  readonly done: boolean;
  readonly plan: {
    /** The name that the user must repeat to confirm. */
    readonly name: string;
    readonly losses: readonly string[];
    /** The volumes on the machine's disks, as their labels describe them. */
    readonly volumes?: readonly { readonly title: string; readonly isClaimed: boolean }[];
    /** A full sentence that says whether the cluster keeps working without this machine. */
    readonly quorum: string;
  };
}

/** The final answer to `join`. Before it, the agent sends each line of progress as `{ text }`. */
export interface JoinAnswer {
  /** Set if the machine's configuration has `node.witness`. */
  readonly isWitness?: boolean;
  readonly clusterName: string;
  readonly clusterId: string;
  readonly nodeId: string;
  /** The machine was already a member. */
  readonly already: boolean;
}

/** The answer to `settings`: the cluster's settings, by the full names of their fields. */
export interface SettingsAnswer {
  readonly settings: readonly {
    readonly key: string;
    readonly value: unknown;
    /**
     * When a new value takes effect. Null if the leader does not know the setting. (The answer comes from the
     * leader.)
     */
    readonly takes: 'now' | 'nextStart' | null;
  }[];
}

/** The answer to `nodes.enrolment`. */
export interface EnrolmentAnswer {
  /** The replaced machines that may still return. */
  readonly retired?: readonly Pick<NodeStatus, 'id' | 'name' | 'address'>[];
  /**
   * Why no more machines can join with the enrolment secret, as a sentence without a full stop. Null while
   * enrolment is open.
   */
  readonly closed: string | null;
  /** Whether a machine needs a voucher in addition to the secret. */
  readonly vouchers: boolean;
  /** The number of machines that have joined with the secret since enrolment was opened. */
  readonly admitted: number;
  /** Machines that know the secret and wait for a person's approval. */
  readonly applicants: readonly {
    readonly id: string;
    readonly name: string;
    readonly address: string;
    /** The serial number that the machine reports; null if it has none. */
    readonly serial: string | null;
    readonly approved: boolean;
    /** Measured on the cluster's clock. */
    readonly waitingSeconds: number;
  }[];
}

/** The answer to `token`. */
export interface TokensAnswer {
  /** The token that was just created. It is shown only this once. */
  readonly created: { readonly token: string; readonly id: string; readonly expiresInSeconds: number } | null;
  readonly tokens: readonly {
    readonly id: string;
    readonly role: 'voter' | 'spare';
    /** The node that joined with this token; null while the token is unused. */
    readonly usedBy: string | null;
    /** The operator who has created it, if known. */
    readonly issuedBy?: string | undefined;
    /** Measured on the cluster's clock. 0 if the token has expired. */
    readonly expiresInSeconds: number;
  }[];
}

/** The answer to `vouchers`. */
export interface VouchersAnswer {
  /** The batch that this request has claimed; null if it claimed none. */
  readonly claimed: string | null;
  /**
   * Keys of the batches whose vouchers are accepted. If the list is empty, a machine needs only the enrolment
   * secret to join.
   */
  readonly keys: readonly { readonly key: string; readonly fingerprint: string }[];
  /** All vouchers of claimed batches, and any other voucher that was used or refused. */
  readonly vouchers: readonly {
    readonly id: string;
    readonly name: string | null;
    readonly serial: string | null;
    readonly state: 'never seen' | 'used' | 'refused';
    readonly usedBy: string | null;
    /** null if the node is no longer a member. */
    readonly usedByName: string | null;
  }[];
}

/** The answer to `ca`. */
export interface AuthorityAnswer {
  /** The beginning of the SHA-256 of the CA's certificate, in the form used in tokens. */
  readonly authority: string;
  /** During a CA rotation: the nodes that have no certificate from the new CA yet. Otherwise null. */
  readonly waitingFor: readonly string[] | null;
  /** How much longer the earlier CA stays valid for clients. Missing if there is no overlap. */
  readonly overlapSeconds?: number;
}

/** The answer to `api-keys`. */
export interface ApiKeysAnswer {
  /** The id of the key that encrypts Secrets. */
  readonly secrets: string;
  /** How many earlier keys are kept, to read Secrets that they encrypted. */
  readonly earlier: number;
  /** How many earlier signing keys still make tokens valid. Missing if there are none. */
  readonly earlierTokenKeys?: number;
  /** During a key rotation: the nodes that do not have the new key yet. Otherwise null. */
  readonly waitingFor: readonly string[] | null;
}

/**
 * A node's description of itself for an operator (`hello`). The operator's client uses it to decide whether
 * the node belongs to a known cluster.
 */
export interface OperatorHello {
  readonly clusterName: string;
  /** null until the node is a member. */
  readonly clusterId: string | null;
  readonly name: string;
  /** The cluster's CAs in PEM, the current one first. Empty until the node is a member. */
  readonly ca: string;
  /** Cross-certificates in PEM: each CA has signed one for its successor. The newest one comes last. */
  readonly history: string;
  /** The setting `cluster.address`. */
  readonly clusterAddress?: string | undefined;
  /** Replaces `clusterAddress` for IPv6. */
  readonly clusterIpv6Address?: string | undefined;
  /** Whether the operator has connected to a floating address, at which any node may answer. */
  readonly isFloating?: boolean | undefined;
  /** The operator's role. */
  readonly role?: string | undefined;
}

/** The certificate that an operator gets for a key (`certificate`). */
export interface OperatorCertificate {
  readonly clusterName: string;
  /** The name under which the configuration lists this operator's key. */
  readonly operator: string;
  /**
   * The certificate in PEM, followed by cross-certificates. With these, clients that know only an earlier CA
   * can verify the certificate.
   */
  readonly certificate: string;
  readonly caCertificate: string;
  /**
   * Set if the certificate is for the key of a kubeconfig, and not for the operator's. `isListed` is false
   * without a quorum. `displaced` has the IDs of the kubeconfigs that have ended to make room.
   */
  readonly kubeconfig?:
    | { readonly id: string; readonly isListed: boolean; readonly displaced: readonly string[] }
    | undefined;
}

export interface NodeStatus {
  readonly id: string;
  readonly name: string;
  /** The address and port where the node's peers reach it. */
  readonly address: string;
  /** Addresses of the node's machine, as last reported to the leader. */
  readonly hosts?: readonly string[];
  readonly role: NodeRole;
  readonly online: boolean;
  /** The node's problem with storing data, in full sentences. Null if all is well. */
  readonly problem?: string | null;
  /** False if the node answers but cannot store data. Such a node does not count for high availability. */
  readonly stores?: boolean;
  /** Set if the node is not `online` only because a new leader has not heard from it yet. */
  readonly isAwaited?: boolean;
  /** Set if the node has just become a member, and is still starting. It may not be `online` yet. */
  readonly isJoining?: boolean;
  /** Set if `problem` is a lack of space. */
  readonly isDiskFull?: boolean;
  readonly appliedIndex: number;
  /** How many log entries the node is behind the leader. */
  readonly lag: number;
  /** The version of the node's system, which is that of its recipe. */
  readonly version: string;
  /** The version of Trivet, and its protocol (`base/protocol.ts`). Missing until they are reported. */
  readonly trivet?: string;
  readonly protocol?: number;
  /** The failure domain that the node belongs to; null if its configuration names none. */
  readonly failureDomain: string | null;
  /** Nodes with a lower weight are promoted first; nodes with a higher weight are demoted first. */
  readonly weight: number;
  /** Set if the node only votes (`node.witness`). */
  readonly isWitness?: boolean;
}

export interface NodeInfo {
  readonly id: string;
  readonly name: string;
  readonly version: string;
  readonly uptimeSeconds: number;
  readonly bootUptimeSeconds: number;
  readonly memory: {
    readonly totalBytes: number;
    readonly availableBytes: number;
    readonly agentResidentBytes: number;
  };
}

/** The machine's progress in joining or forming a cluster (`node.formation`). */
export interface Formation {
  readonly isMember: boolean;
  /** Why the machine is not a member yet; empty for a member. */
  readonly reason: string;
  /** True if a cluster has refused the machine. `reason` is then the cluster's answer. */
  readonly isRefused: boolean;
}

/** The answer to `recover`. If `done` is false, nothing was changed. */
export interface RecoverAnswer {
  readonly done: boolean;
  readonly plan: {
    readonly clusterName: string;
    readonly clusterId: string;
    readonly log: { readonly term: number; readonly index: number };
    readonly notReachable: readonly string[];
    readonly warnings: readonly string[];
  };
}

/** One item of the stream of `kv.watch`. */
export interface KeyEvent {
  readonly type: 'put' | 'delete';
  readonly key: string;
  readonly value: string;
  readonly revision: number;
}

export interface KeyValue {
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modifyRevision: number;
  readonly version: number;
}

/**
 * Splits a stream of text into lines. `onLine` gets each line without its line end. Empty lines, and lines
 * that are longer than `maxLineCharacters`, are dropped.
 */
export class LineSplitter {
  #pending = '';
  #dropping = false;
  readonly #onLine: (line: string) => void;

  constructor(onLine: (line: string) => void) {
    this.#onLine = onLine;
  }

  push(chunk: string): void {
    this.#pending += chunk;
    let end = this.#pending.indexOf('\n');
    while (end >= 0) {
      const line = this.#pending.slice(0, end).replace(/\r$/, '');
      this.#pending = this.#pending.slice(end + 1);
      if (!this.#dropping && line !== '') this.#onLine(line);
      this.#dropping = false;
      end = this.#pending.indexOf('\n');
    }
    if (this.#pending.length > maxLineCharacters) {
      this.#pending = '';
      this.#dropping = true;
    }
  }
}
