/**
 * Lets a leader's running writes finish before another node takes over. Otherwise a late write could undo the
 * work of the next leader.
 */

import { ApiError } from '../../api/status.ts';
import type { ApiServer } from '../../apiserver/http/api-server.ts';
import type { Term } from './leader.ts';

type Server = Pick<ApiServer, 'handleAs'>;

/**
 * Passes requests to `server`. Writes wait while the leader cannot renew its lease, and are refused after the
 * leader's term has ended.
 */
export function trackWrites(server: Server, { signal, renewed }: Term) {
  const running = new Set<Promise<unknown>>();
  const handleAs: Server['handleAs'] = async (user, request) => {
    if (request.method === 'GET') return server.handleAs(user, request);
    await renewed();
    if (signal.aborted) throw new ApiError('ServiceUnavailable', 'This node no longer runs the controllers.');
    const answer = server.handleAs(user, request);
    running.add(answer);
    return answer.finally(() => running.delete(answer));
  };
  return {
    handleAs,
    /** Resolves when no write is running. Call this after `signal` has aborted. */
    ended: async () => {
      await Promise.allSettled(running);
    },
  };
}
