/** Keeps one connection to each peer for requests. A connection is opened when it is first needed. */

import { messageOf } from '../base/message-of.ts';
import type { NodeId } from '../raft/types.ts';
import type { AddressBook } from './address-book.ts';
import { alpn } from './alpn.ts';
import { AnswerTimes } from './answer-times.ts';
import { DialError, dialMember } from './dial.ts';
import type { Endpoint } from './endpoint.ts';
import { memberFrameLimitBytes } from './frames.ts';
import type { PeerGate } from './gate.ts';
import { askInTime, RpcClient, RpcError } from './rpc.ts';
import type { Credentials } from './trust.ts';

export class RpcLinks {
  readonly #credentials: Credentials;
  readonly #addresses: AddressBook;
  readonly #gate: PeerGate;
  readonly #clients = new Map<NodeId, Promise<RpcClient>>();
  readonly #answerTimes = new AnswerTimes();

  constructor(credentials: Credentials, addresses: AddressBook, gate: PeerGate) {
    this.#credentials = credentials;
    this.#addresses = addresses;
    this.#gate = gate;
    gate.denied.onAdded((id) => void this.#clients.get(id)?.then(closeClient, () => {}));
  }

  /**
   * Sends a request and returns the answer. Rejects with `RpcError`. Its code is `unreachable` if no
   * connection is possible, or `otherAuthority` if the node's certificate is from an unknown CA (dial.ts). A
   * slow node gets more time than `timeoutMilliseconds`.
   */
  async request(
    to: NodeId,
    method: string,
    params: Record<string, unknown>,
    timeoutMilliseconds: number,
  ): Promise<unknown> {
    const client = await this.#client(to);
    return askInTime(this.#answerTimes, `${to} ${method}`, timeoutMilliseconds, (limit) =>
      client.request(method, params, limit),
    );
  }

  close(): void {
    for (const client of this.#clients.values()) client.then(closeClient, () => {});
    this.#clients.clear();
  }

  #client(id: NodeId): Promise<RpcClient> {
    if (this.#gate.denied.has(id))
      return Promise.reject(new RpcError('unreachable', `Node ${id} was removed from the cluster.`));
    const known = this.#clients.get(id);
    if (known) return known;
    const endpoint = this.#addresses.first(id);
    if (endpoint === null)
      return Promise.reject(new RpcError('unreachable', `The address of node ${id} is not known.`));
    const client = this.#open(id, endpoint);
    this.#clients.set(id, client);
    return client;
  }

  async #open(id: NodeId, endpoint: Endpoint): Promise<RpcClient> {
    try {
      const { socket } = await dialMember(
        endpoint,
        alpn.rpc,
        this.#credentials,
        id,
        this.#gate.instances.own,
      );
      this.#addresses.confirm(id, endpoint);
      return new RpcClient(socket, memberFrameLimitBytes, () => this.#clients.delete(id));
    } catch (error) {
      this.#clients.delete(id);
      this.#addresses.demote(id, endpoint);
      const code = error instanceof DialError && error.code === 'otherAuthority' ? error.code : 'unreachable';
      throw new RpcError(code, messageOf(error));
    }
  }
}

function closeClient(client: RpcClient): void {
  client.close();
}
