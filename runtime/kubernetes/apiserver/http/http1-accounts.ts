/** Charges the requests of HTTP/1.1 connections, and their incomplete headers, to the listener's budget. */
import type { IncomingMessage, Server } from 'node:http';
import type { Duplex } from 'node:stream';
import { headerBytesOf, requestCost } from '../http2/request-cost.ts';
import type { Account } from './peer-budget.ts';

interface Tracked {
  readonly account: Account;
  readonly onData: (piece: Buffer) => void;
  latest: IncomingMessage | null;
  /** The bytes that have arrived since the end of the latest request. */
  headBytes: number;
  /** The cost of the last answered request. */
  answeredBytes: number;
}

/** Returns a function to call with each connection, after the server has accepted it. */
export function trackHttp1(server: Server): (socket: Duplex, account: Account) => void {
  const connections = new WeakMap<Duplex, Tracked>();
  server.prependListener('request', (incoming, outgoing) => {
    const tracked = connections.get(incoming.socket) as Tracked;
    const cost = chargeRequest(tracked, incoming);
    outgoing.once('close', () => {
      // An idle connection still refers to its last request, so give back the request before it.
      tracked.account.charge(-tracked.answeredBytes);
      tracked.answeredBytes = cost;
    });
  });
  server.prependListener('upgrade', (incoming, socket) => {
    const tracked = connections.get(incoming.socket) as Tracked;
    socket.off('data', tracked.onData);
    chargeRequest(tracked, incoming);
  });
  return (socket, account) => {
    const onData = ({ length }: Buffer): void => {
      if (tracked.latest?.complete === false) return;
      tracked.headBytes += length;
      account.charge(length);
    };
    const tracked: Tracked = { account, onData, latest: null, headBytes: 0, answeredBytes: 0 };
    connections.set(socket, tracked);
    socket.prependListener('data', onData);
  };
}

function chargeRequest(tracked: Tracked, incoming: IncomingMessage): number {
  const cost = requestCost(headerBytesOf(incoming.rawHeaders) + (incoming.url?.length ?? 0));
  tracked.account.charge(cost - tracked.headBytes);
  tracked.headBytes = 0;
  tracked.latest = incoming;
  return cost;
}
