/**
 * A connection to containerd that outlives the agent. containerd kills a program whose start has lost its
 * caller, so that it would run twice, or fail its Job. The helper holds the connection instead.
 */
import { relayThroughHelper } from '../../../base/helper.ts';
import type { Log } from '../../../base/logging/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Reroute } from './grpc-socket.ts';

/** How long containerd can go on with its calls after the agent has died. */
export const lingerSeconds = 20;
const answerMilliseconds = 5_000;

export interface RelayingHelper {
  readonly socket: string;
  readonly log: Log;
}

/** Keeps the direct connection if the helper does not relay, so that containers start in any case. */
export function throughHelper({ socket, log }: RelayingHelper, engine: string): Reroute {
  return async (direct) => {
    // Nothing listens for errors until the library gets the socket back.
    direct.on('error', () => {});
    const request = { operation: 'relay', path: engine, lingerSeconds } as const;
    try {
      const relayed = await relayThroughHelper(request, socket, answerMilliseconds);
      direct.destroy();
      return relayed;
    } catch (error) {
      log.info({ reason: messageOf(error) }, 'starts of containers do not outlive this agent');
      return direct;
    }
  };
}
