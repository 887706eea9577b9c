/**
 * A connection to containerd that outlives the agent. containerd kills a program whose start has lost its
 * caller, so that it would run twice, or fail its Job. The helper holds the connection instead.
 */
import { relayThroughHelper } from '../../../base/helper.ts';
import type { Reroute } from './grpc-socket.ts';

/** How long containerd can go on with its calls after the agent has died. */
export const lingerSeconds = 20;
const answerMilliseconds = 5_000;

/** Keeps the direct connection if the helper does not relay, so that containers start in any case. */
export function throughHelper(helper: string, engine: string): Reroute {
  return async (direct) => {
    // Nothing listens for errors until the library gets the socket back.
    direct.on('error', () => {});
    const request = { operation: 'relay', path: engine, lingerSeconds } as const;
    const relayed = await relayThroughHelper(request, helper, answerMilliseconds).catch(() => null);
    if (relayed === null) return direct;
    direct.destroy();
    return relayed;
  };
}
