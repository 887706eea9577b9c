/**
 * The report that every member sends to the leader once a second, and the answer: who leads, the member's
 * role, and the addresses of the others. Spares learn these facts only from the answer, because they take no
 * part in consensus.
 */

import * as z from 'zod';
import type { NodeRole } from '../../admin/protocol.ts';
import { maxPartCharacters } from '../../config/cluster-settings.ts';
import { maxTeamCharacters } from '../../config/team.ts';
import type { Configuration, NodeId } from '../../raft/types.ts';
import { clusterRangesSchema } from '../network/ranges-record.ts';
import { nodeIdSchema } from '../node-id-schema.ts';
import { loadSchema } from './load.ts';

/** Maximum number of networks in a report. Further ones are left out. */
export const maxNetworks = 64;

/**
 * Only the fields without a default are required, so that an outdated member can still be named in the
 * status, and can still get its update.
 */
export const reportSchema = z.object({
  name: z.string().max(63),
  /** The version of the system, which is that of its recipe. */
  version: z.string().max(63),
  /** The version of Trivet, and its protocol. Read the latter with `protocolOfReport`. */
  trivet: z.string().max(63).optional(),
  protocol: z.int().min(0).optional(),
  port: z.int().min(1).max(65535),
  /**
   * The addresses of the machine. The leader uses them to check whether the machine still has the address in
   * the roster.
   */
  hosts: z.array(z.string().max(64)).max(64).default([]),
  appliedIndex: z.int().min(0),
  failureDomain: z.string().max(63).nullable().default(null),
  weight: z.int().default(0),
  isWitness: z.boolean().optional(),
  /** The node is about to stop, and asks for its seat to be given to another node. */
  leaving: z.boolean().default(false),
  load: loadSchema.nullable().default(null),
  /** The node's wall clock, in milliseconds since 1970. */
  wallClock: z.number().nullable().default(null),
  /** The node's time on the cluster's clock, in seconds. */
  clock: z.int().min(0).optional(),
  /** A prefix of the hash of the CA that signed the node's certificate. */
  authority: z.string().max(64).default(''),
  /** The digest of the keys that the node has for the secrets of the Kubernetes API (`keysDigest`). */
  apiKeys: z.string().max(64).default(''),
  /**
   * Why the node is not fit for a seat, in full sentences: a problem of its disk, or the error that ends the
   * node. Null if there is no such problem.
   */
  problem: z.string().max(500).nullable().default(null),
  /** False if the node cannot store new data, for example because its disk is full. */
  stores: z.boolean().default(true),
  isDiskFull: z.boolean().optional(),
  /** The features that the node knows (`features.ts`). */
  features: z.array(z.string().max(63)).max(100).default([]),
  /** Whether the node's version is on trial: the machine may still return to the previous version. */
  isOnTrial: z.boolean().default(false),
  /** The IPv4 networks of the machine, such as `192.168.1.0/24`. */
  networks: z.array(z.string().max(32)).max(maxNetworks).default([]),
  /** The digests of the further parts of the settings that the node has. */
  registries: z.string().max(64).optional(),
  addons: z.string().max(64).optional(),
  access: z.string().max(64).optional(),
  team: z.string().max(64).optional(),
  /** Only for `protocolOfReport`. */
  knowsKubeconfigs: z.boolean().optional(),
  /** The operators in the machine's own configuration, so that a command can list and remove them. */
  operators: z
    .array(z.object({ name: z.string().max(63), key: z.string().max(256) }))
    .max(64)
    .optional(),
});
export type Report = z.infer<typeof reportSchema>;

export const reportAnswerSchema = z.object({
  /** Whether the answering node leads. If not, `leader` is the node that it believes is the leader. */
  leading: z.boolean(),
  leader: nodeIdSchema.nullable(),
  term: z.int().min(0),
  role: z.enum(['voter', 'standby', 'spare']),
  /** False during a change of roles: `role` may then change soon. */
  settled: z.boolean(),
  /**
   * Whether a node that is leaving may stop now: its seat has been handed over, or no node can take the seat.
   */
  mayLeave: z.boolean().default(true),
  members: z.array(z.object({ id: nodeIdSchema, address: z.string() })),
  /** The removed nodes. Spares need this list, because they have no copy of the datastore. */
  removed: z.array(nodeIdSchema).default([]),
  /** The hash of the present CAs. A spare cannot read the CAs from the datastore. */
  bundleHash: z.string().max(64).nullable().default(null),
  clock: z.number().default(0),
  /**
   * The key that is derived from the enrolment secret. Null if the datastore does not have it yet, or if the
   * answering node does not lead.
   */
  enrolmentKey: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .nullable()
    .default(null),
  /** Whether the enrolment secret admits machines. */
  enrolmentOpen: z.boolean().default(true),
  /** The features that are switched on. */
  features: z.array(z.string().max(63)).max(100).default([]),
  /** The cluster's own settings, as text; null if the answering node does not lead. */
  settings: z.string().max(maxPartCharacters.settings).nullable().default(null),
  /** The further parts of the settings, if they differ from the digests in the report. */
  registries: z.string().max(maxPartCharacters.registries).optional(),
  addons: z.string().max(maxPartCharacters.addons).optional(),
  access: z.string().max(maxPartCharacters.access).optional(),
  team: z.string().max(maxTeamCharacters).optional(),
  /** The edition of the cluster's defaults. Only a leader sends this field and the next. */
  edition: z.int().min(0).optional(),
  /** The ranges of addresses for pods and Services. */
  ranges: clusterRangesSchema.optional(),
});
export type ReportAnswer = z.infer<typeof reportAnswerSchema>;

/** A node is offline if it has not reported for this long. */
export const offlineMilliseconds = 3_000;

interface Received {
  readonly report: Report;
  /** The node's peer port as `host:port`, with the host from which the connection comes. */
  readonly address: string;
  readonly at: number;
}

/**
 * The leader's memory of reports. It is not replicated: a new leader starts with an empty book, and gives all
 * nodes time to report.
 */
export class ReportBook {
  readonly #received = new Map<NodeId, Received>();

  receive(id: NodeId, report: Report, address: string, now: number): void {
    this.#received.set(id, { report, address, at: now });
  }

  clear(): void {
    this.#received.clear();
  }

  get(id: NodeId): Received | null {
    return this.#received.get(id) ?? null;
  }

  /**
   * The present wall clocks of the nodes that have reported lately.
   * @param now milliseconds of the monotonic clock
   */
  wallClocks(now: number): ReadonlyMap<NodeId, number> {
    const fresh = [...this.#received].filter(([id]) => this.isFresh(id, now));
    return new Map(
      fresh.flatMap(([id, { report, at }]) =>
        report.wallClock === null ? [] : [[id, report.wallClock + (now - at)] as const],
      ),
    );
  }

  isFresh(id: NodeId, now: number): boolean {
    const received = this.#received.get(id);
    return received !== undefined && now - received.at < offlineMilliseconds;
  }
}

export function roleIn(configuration: Configuration, id: NodeId): NodeRole {
  if (configuration.voters.includes(id) || configuration.outgoing.includes(id)) return 'voter';
  return configuration.learners.includes(id) ? 'standby' : 'spare';
}
