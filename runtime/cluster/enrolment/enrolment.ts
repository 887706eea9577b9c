/**
 * The requests between machines that have authenticated each other with the enrolment secret or a token:
 * hello, the introduction of a cluster, the promise not to start another cluster, the update, and enrolment.
 * Members answer all these requests. Blank machines answer only the hello and the promise.
 */

import { isIP } from 'node:net';
import * as z from 'zod';
import { dnsLabelSchema } from '../../config/schema.ts';
import { AnswerTimes } from '../../peers/answer-times.ts';
import { dialEnrolment } from '../../peers/dial.ts';
import type { Endpoint } from '../../peers/endpoint.ts';
import { strangerFrameLimitBytes } from '../../peers/frames.ts';
import { askInTime, RpcClient } from '../../peers/rpc.ts';
import type { SecretKeys } from '../../peers/secret.ts';
import { tokenIdPattern } from '../../peers/token.ts';
import type { NodeId } from '../../raft/types.ts';
import { nodeIdSchema } from '../node-id-schema.ts';
import { charterSchema, proofSchema } from '../vouchers/proof.ts';
import {
  type UpdateAnswer,
  type UpdateRequest,
  updateAnswerSchema,
  updateMethod,
} from './update-exchange.ts';

export const helloSchema = z.object({
  id: nodeIdSchema,
  name: z.string().max(63),
  port: z.int().min(1).max(65535),
  clusterId: z.string().max(64).nullable(),
  blanks: z.array(nodeIdSchema).max(1000),
  /** The ids of clusters that this node's cluster has replaced. */
  predecessors: z.array(z.string().max(64)).max(1000).default([]),
  /** The voucher of a blank machine. */
  proof: proofSchema.nullable().default(null),
  /** The charter of a member's cluster. */
  charter: charterSchema.nullable().default(null),
});
export type Hello = z.infer<typeof helloSchema>;

export const promiseSchema = z.object({ candidate: nodeIdSchema });
export const promiseAnswerSchema = z.object({ granted: z.boolean(), reason: z.string().optional() });

export const enrolSchema = z.object({
  name: z.string().max(63),
  /** SPKI in PEM. The node's id is derived from it. */
  publicKey: z.string().max(1024),
  /** The `host:port` of the machine's peer port. */
  address: z.string().max(255),
  version: z.string().max(63),
  /** Read it with `protocolOf`. */
  protocol: z.int().optional(),
  /** The serial number of the machine, from its firmware or board. */
  serial: z.string().max(64).nullable().default(null),
  proof: proofSchema.nullable().default(null),
});
export type Enrol = z.infer<typeof enrolSchema>;

/** The fields that a member adds when it passes a machine's request on to the leader. */
export const relaySchema = z.object({
  remoteHost: z.string().refine((host) => isIP(host) !== 0, 'must be an address'),
  /** The id of the token with which the machine has authenticated; null if it used the enrolment secret. */
  tokenId: z.string().regex(tokenIdPattern).nullable(),
});

export const enrolAnswerSchema = z.object({
  clusterId: z.string().regex(/^[0-9a-f]{16}$/),
  certificate: z.string(),
  caCertificate: z.string(),
  members: z.array(z.object({ id: nodeIdSchema, address: z.string() })),
  charter: charterSchema.nullable().default(null),
});
export type EnrolAnswer = z.infer<typeof enrolAnswerSchema>;

export const introductionParams = z.object({ id: nodeIdSchema });
/** A member's description of its cluster, for a machine that may join it. */
export const introductionSchema = z.object({
  clusterName: dnsLabelSchema,
  clusterId: z.string().regex(/^[0-9a-f]{16}$/),
  /** The cluster's CAs, in PEM. */
  caCertificate: z.string().max(65_536),
  /**
   * Why the machine's token does not admit it; null if the token admits it, or if the machine used the
   * enrolment secret. When the machine enrols, this is checked again.
   */
  objection: z.string().max(1_000).nullable(),
});
export type Introduction = z.infer<typeof introductionSchema>;

/**
 * The time to wait for an answer. If a machine does not answer in time, it gets more time with each attempt.
 */
const answerMilliseconds = 15_000;

/** Keeps connections to machines that may be peers, by address. */
export class EnrolmentLinks {
  readonly #keys: SecretKeys;
  readonly #clients = new Map<string, RpcClient>();
  readonly #answerTimes = new AnswerTimes();

  constructor(keys: SecretKeys) {
    this.#keys = keys;
  }

  /** Rejects with `DialError` (for example because of a wrong secret) or `RpcError`. */
  async hello(endpoint: Endpoint, own: z.input<typeof helloSchema>): Promise<Hello> {
    return helloSchema.parse(await this.#request(endpoint, 'hello', own));
  }

  /** Asks a member about its cluster. Rejects with `DialError` or `RpcError`. */
  async introduction(endpoint: Endpoint, id: NodeId): Promise<Introduction> {
    return introductionSchema.parse(await this.#request(endpoint, 'introduction', { id }));
  }

  async promise(endpoint: Endpoint, candidate: NodeId): Promise<z.infer<typeof promiseAnswerSchema>> {
    return promiseAnswerSchema.parse(await this.#request(endpoint, 'promise', { candidate }));
  }

  async enrol(endpoint: Endpoint, request: z.input<typeof enrolSchema>): Promise<EnrolAnswer> {
    return enrolAnswerSchema.parse(await this.#request(endpoint, 'enrol', request));
  }

  /** Rejects with `DialError` or `RpcError`. */
  async update(endpoint: Endpoint, request: UpdateRequest): Promise<UpdateAnswer> {
    return updateAnswerSchema.parse(await this.#request(endpoint, updateMethod, request));
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  async #request(endpoint: Endpoint, method: string, params: Record<string, unknown>): Promise<unknown> {
    const key = `${endpoint.host} ${endpoint.port}`;
    const known = this.#clients.get(key);
    const client = known && !known.closed ? known : await this.#open(endpoint, key);
    return askInTime(this.#answerTimes, `${key} ${method}`, answerMilliseconds, (limit) =>
      client.request(method, params, limit),
    );
  }

  async #open(endpoint: Endpoint, key: string): Promise<RpcClient> {
    const socket = await dialEnrolment(endpoint, this.#keys);
    const client = new RpcClient(socket, strangerFrameLimitBytes, () => this.#clients.delete(key));
    this.#clients.set(key, client);
    return client;
  }
}
