/**
 * The stream of consensus messages to each peer. Messages may be lost, which Raft expects: while a peer is
 * offline or slow, they are dropped instead of queued without limit. The receiver answers messages with
 * keepalive frames ("signs of life") that contain the name of its instance (`instances.ts`). If no such frame
 * arrives in time, the connection counts as dead. TCP would notice an unplugged cable or a lost machine much
 * later.
 */

import type { TLSSocket } from 'node:tls';
import { backoff } from '../base/backoff.ts';
import { monotonicNow, setImmediate } from '../base/host/time.ts';
import type { AppendResponse, Message, NodeId } from '../raft/types.ts';
import { type AddressBook, sameEndpoint } from './address-book.ts';
import { alpn } from './alpn.ts';
import { AnswerTimes } from './answer-times.ts';
import { dialMember } from './dial.ts';
import type { Endpoint } from './endpoint.ts';
import {
  memberFrameLimitBytes,
  readFrames,
  strangerFrameLimitBytes,
  writeFrame,
  writeFrames,
} from './frames.ts';
import type { PeerGate } from './gate.ts';
import { decodeMessage, encodeMessage } from './raft-messages.ts';
import type { Credentials } from './trust.ts';

/** While a socket has more than this many bytes buffered, new messages for it are dropped. */
const maxBufferedBytes = 8 * 1024 * 1024;
/**
 * A connection is dead if no sign of life comes for this long after a message. A slow node gets more time.
 */
const silenceMilliseconds = 3_000;
/** The minimum time between two signs of life from a receiver. */
const signEveryMilliseconds = 500;
const retryMilliseconds = { first: 100, max: 2_000 };

interface Link {
  socket: TLSSocket | null;
  /** When the first message after the last sign of life was sent. */
  unansweredSince: number | null;
  /** Messages that were added in this turn of the event loop, and are not sent yet. */
  waiting: Uint8Array[];
  /** The last `appendResponse` that was sent over this socket. Null if a repeat of it was just left out. */
  lastResponse: AppendResponse | null;
  /**
   * The time at which the connection was lost or could not be opened. Null while there is a connection, and
   * until the first attempt has failed.
   */
  downSince: number | null;
  /** The address that is being dialled. */
  dialling: Endpoint | null;
  /**
   * The last message of an election, while the address is being dialled. Followers have no connection with
   * each other before they need a new leader, and a lost vote would cost a whole election timeout.
   */
  heldVote: Message | null;
  failures: number;
  notBefore: number;
}

export class RaftLinks {
  readonly #credentials: Credentials;
  readonly #addresses: AddressBook;
  readonly #gate: PeerGate;
  readonly #links = new Map<NodeId, Link>();
  readonly #signTimes = new AnswerTimes();
  #closed = false;
  #flushing = false;

  constructor(credentials: Credentials, addresses: AddressBook, gate: PeerGate) {
    this.#credentials = credentials;
    this.#addresses = addresses;
    this.#gate = gate;
    gate.denied.onAdded((id) => {
      const link = this.#links.get(id);
      if (link) giveUp(link);
    });
  }

  /**
   * Sends the message. The message is dropped if the socket's buffer is too full, or if there is no
   * connection. In the second case, a connection attempt begins, for which only a vote waits. A needless
   * repeat is dropped too.
   */
  send(message: Message): void {
    if (this.#closed || this.#gate.denied.has(message.to)) return;
    const link = this.#link(message.to);
    const now = monotonicNow();
    const patience = this.#signTimes.limit(message.to, silenceMilliseconds);
    if (link.unansweredSince !== null && now - link.unansweredSince > patience) {
      this.#signTimes.unanswered(message.to, patience);
      giveUp(link);
    }
    if (link.socket === null) {
      this.#dial(message.to, link);
      const isVote = message.type === 'voteRequest' || message.type === 'voteResponse';
      if (isVote && link.dialling !== null) link.heldVote = message;
    } else if (link.socket.writableLength < maxBufferedBytes) {
      if (message.type === 'appendResponse' && leavesOut(link, message)) return;
      link.waiting.push(encodeMessage(message));
      link.unansweredSince ??= now;
      // The follower's client may wait for this commit index. Send it before this node applies entries.
      if (message.type === 'appendRequest' && message.entries.length === 0) flush(link);
      else this.#flushSoon();
    }
  }

  /**
   * Sends the waiting messages a little later in the event loop, so that this node can first begin to write
   * its log. That write takes longer than sending.
   */
  #flushSoon(): void {
    if (this.#flushing) return;
    this.#flushing = true;
    setImmediate(() => {
      this.#flushing = false;
      for (const link of this.#links.values()) flush(link);
    });
  }

  /** How long a node has been unreachable. Null if it is connected, or if no attempt has failed yet. */
  unreachableMilliseconds(id: NodeId): number | null {
    const since = this.#links.get(id)?.downSince ?? null;
    return since === null ? null : monotonicNow() - since;
  }

  close(): void {
    this.#closed = true;
    for (const link of this.#links.values()) link.socket?.destroy();
    this.#links.clear();
  }

  #link(id: NodeId): Link {
    const known = this.#links.get(id);
    if (known) return known;
    const link: Link = {
      socket: null,
      unansweredSince: null,
      waiting: [],
      lastResponse: null,
      downSince: null,
      dialling: null,
      heldVote: null,
      failures: 0,
      notBefore: 0,
    };
    this.#links.set(id, link);
    return link;
  }

  /**
   * The address to dial now; null if it is too early, or if an attempt is in progress. An attempt at an
   * outdated address takes seconds to fail. So if the node has answered at another address meanwhile, that
   * address is returned even during an attempt.
   */
  #endpointFor(id: NodeId, { dialling, notBefore }: Link): Endpoint | null {
    if (dialling === null) return monotonicNow() < notBefore ? null : this.#addresses.first(id);
    const confirmed = this.#addresses.confirmed(id);
    return confirmed !== null && !sameEndpoint(confirmed, dialling) ? confirmed : null;
  }

  #dial(id: NodeId, link: Link): void {
    const endpoint = this.#endpointFor(id, link);
    if (endpoint === null) return;
    link.dialling = endpoint;
    const { instances } = this.#gate;
    dialMember(endpoint, alpn.raft, this.#credentials, id, instances.own).then(
      ({ socket }) => {
        if (link.dialling === endpoint) link.dialling = null;
        if (this.#closed || link.socket !== null || this.#gate.denied.has(id)) return void socket.destroy();
        link.socket = socket;
        link.failures = 0;
        link.downSince = null;
        this.#addresses.confirm(id, endpoint);
        readFrames(socket, strangerFrameLimitBytes, {
          onFrame: (sign) => {
            if (link.unansweredSince !== null)
              this.#signTimes.answered(id, monotonicNow() - link.unansweredSince);
            link.unansweredSince = null;
            if (!instances.isCopy(id, Buffer.from(sign).toString('latin1'))) return;
            // A machine with a copy of the node's disk answers at this address. The node itself has another
            // address.
            this.#addresses.demote(id, endpoint);
            socket.destroy();
          },
          onEnd: () => {
            if (link.socket === socket) giveUp(link);
          },
        });
        const { heldVote } = link;
        link.heldVote = null;
        if (heldVote !== null) this.send(heldVote);
      },
      () => {
        this.#addresses.demote(id, endpoint);
        this.#signTimes.forget(id);
        if (link.dialling !== endpoint) return;
        link.dialling = null;
        link.heldVote = null;
        link.downSince ??= monotonicNow();
        link.notBefore = monotonicNow() + backoff(link.failures, retryMilliseconds);
        link.failures += 1;
      },
    );
  }
}

/**
 * A follower confirms its entries again when the leader announces their commit. The leader has received the
 * first confirmation over the same connection, so the repeat would only wake it. A second repeat is sent,
 * because the leader then seems to wait for it.
 */
function leavesOut(link: Link, response: AppendResponse): boolean {
  const last = link.lastResponse;
  const isRepeat =
    last?.accepted === true &&
    response.accepted &&
    last.term === response.term &&
    last.session === response.session &&
    last.index === response.index;
  link.lastResponse = isRepeat ? null : response;
  return isRepeat;
}

function flush(link: Link): void {
  if (link.socket !== null && link.waiting.length > 0) writeFrames(link.socket, link.waiting);
  link.waiting = [];
}

function giveUp(link: Link): void {
  link.downSince ??= monotonicNow();
  link.socket?.destroy();
  link.socket = null;
  link.lastResponse = null;
  link.unansweredSince = null;
}

export interface MessageHandlers {
  readonly onMessage: (message: Message) => void;
  /** Called when the connection has ended. */
  readonly onEnd: () => void;
}

/** The receiving side: passes on messages, and sends signs of life to the sender. */
export function receiveMessages(
  socket: TLSSocket,
  from: NodeId,
  ownInstance: string,
  handlers: MessageHandlers,
): void {
  const sign = new Uint8Array(Buffer.from(ownInstance, 'latin1'));
  let lastSign = Number.NEGATIVE_INFINITY;
  readFrames(socket, memberFrameLimitBytes, {
    onFrame: (frame) => {
      const message = decodeMessage(frame, from);
      if (message === null) {
        socket.destroy();
        return;
      }
      const now = monotonicNow();
      if (now - lastSign >= signEveryMilliseconds) {
        lastSign = now;
        writeFrame(socket, sign);
      }
      handlers.onMessage(message);
    },
    onEnd: handlers.onEnd,
  });
}
