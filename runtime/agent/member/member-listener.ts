/**
 * Accepts connections from other members. A member with an expired certificate may only renew the
 * certificate. A removed node, or a machine with a copied identity, is told why it is refused.
 */

import type { TLSSocket } from 'node:tls';
import { setTimeout } from '../../base/host/time.ts';
import { plainAddress } from '../../base/ip-address.ts';
import type { MemberContext } from '../../cluster/member-context.ts';
import { copyMessage, removedMessage } from '../../cluster/members/removal.ts';
import { AcceptedConnections } from '../../peers/accepted-connections.ts';
import { addressForOthers } from '../../peers/address-book.ts';
import { memberFrameLimitBytes, strangerFrameLimitBytes } from '../../peers/frames.ts';
import type { PeerGate } from '../../peers/gate.ts';
import { receiveMessages } from '../../peers/raft-links.ts';
import { RpcError, serveRpc } from '../../peers/rpc.ts';
import type { ProvedPeer } from '../../peers/trust.ts';
import type { NodeId } from '../../raft/types.ts';
import type { OwnAddress } from './own-address.ts';

export interface MemberListenerOptions {
  readonly context: MemberContext;
  readonly gate: PeerGate;
  readonly lifetimeSeconds: () => number;
  readonly ownAddress: OwnAddress;
  /** Answers a member's request. Rejects with `RpcError`. */
  readonly serve: (
    method: string,
    params: Record<string, unknown>,
    from: NodeId,
    remoteHost: string,
  ) => Promise<unknown>;
}

/**
 * The delay between the first answer and closing the connection, so that the answer can arrive. It applies to
 * refused connections, and to connections that may only renew a certificate.
 */
const refusalMilliseconds = 1_000;

export class MemberListener {
  readonly #options: MemberListenerOptions;
  readonly #accepted: AcceptedConnections;

  constructor(options: MemberListenerOptions) {
    this.#options = options;
    this.#accepted = new AcceptedConnections(options.gate);
  }

  /** Accepts a connection for consensus messages. */
  acceptRaft(socket: TLSSocket, peer: ProvedPeer): void {
    const { context, gate, ownAddress } = this.#options;
    if (
      this.#isExpired(peer) ||
      this.#accepted.take(socket, peer.nodeId, remoteAddress(socket)) !== 'admitted'
    ) {
      socket.destroy();
      return;
    }
    ownAddress.see(socket.localAddress);
    const { replica } = context;
    receiveMessages(socket, peer.nodeId, gate.instances.own, {
      onMessage: (message) => replica.step(message),
      onEnd: () => replica.lostTouch(peer.nodeId),
    });
  }

  /** Accepts a connection for requests. */
  acceptRpc(socket: TLSSocket, peer: ProvedPeer): void {
    const { ownAddress, serve } = this.#options;
    const remoteHost = addressForOthers(socket.remoteAddress ?? '');
    const admission = this.#accepted.take(socket, peer.nodeId, remoteAddress(socket));
    if (admission !== 'admitted') {
      this.#refuse(socket, admission);
      return;
    }
    ownAddress.see(socket.localAddress);
    // Check the certificate only when the connection opens. An open connection keeps its old certificate
    // after a renewal, and must not end when the old certificate expires.
    if (this.#isExpired(peer)) {
      this.#serveRenewal(socket, peer.nodeId);
      return;
    }
    serveRpc(socket, memberFrameLimitBytes, (method, params) =>
      serve(method, params, peer.nodeId, remoteHost),
    );
  }

  /** Lets a node with an expired certificate renew it. The node then connects again. */
  #serveRenewal(socket: TLSSocket, from: NodeId): void {
    serveRpc(socket, memberFrameLimitBytes, async (method, params) => {
      try {
        // Wait for the answer before the connection is closed: on a slow machine, signing takes many seconds.
        if (method === 'cluster.renew') return await this.#options.serve(method, params, from, '');
        throw new RpcError('expired', 'The certificate of this node has expired: it can only be renewed.');
      } finally {
        setTimeout(() => socket.destroy(), refusalMilliseconds).unref();
      }
    });
  }

  /**
   * Refuses every request from a removed node or from a copy of a node, and gives the reason in the answer.
   */
  #refuse(socket: TLSSocket, why: 'removed' | 'copy'): void {
    const { clusterName } = this.#options.context;
    serveRpc(socket, strangerFrameLimitBytes, async () => {
      setTimeout(() => socket.destroy(), refusalMilliseconds).unref();
      throw new RpcError(why, why === 'removed' ? removedMessage(clusterName) : copyMessage(clusterName));
    });
  }

  /** Whether the certificate has expired by the cluster's clock. A member can still renew it. */
  #isExpired({ issuedAt }: ProvedPeer): boolean {
    return this.#options.context.clock.now() - issuedAt > this.#options.lifetimeSeconds();
  }
}

function remoteAddress(socket: TLSSocket): string {
  return plainAddress(socket.remoteAddress ?? 'an unknown address');
}
