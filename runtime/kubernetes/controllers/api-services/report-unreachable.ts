/**
 * When a forwarded request fails to reach the server of an APIService, checks that server at once. If the
 * check fails too, marks the APIService as unavailable. Every node does this for the requests that it
 * forwards. The changed status makes the leader's controller check again.
 */

import { type Clock, realClock, timeOf } from '../../../base/clock.ts';
import type { Log } from '../../../base/logging/log.ts';
import { hasCondition } from '../../api/objects/object-state.ts';
import type { ApiServer } from '../../apiserver/http/api-server.ts';
import { type ApiClient, apiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { masterUser } from '../../client/open-context.ts';
import { perform } from '../../client/writes.ts';
import { failed, isRemote, planAvailability } from './plan-availability.ts';
import type { CheckApiService } from './run-api-services.ts';

export interface ReportOptions {
  readonly server: Pick<ApiServer, 'handleAs'>;
  readonly log: Log;
  readonly check: CheckApiService;
  /** Default: the system clock. */
  readonly clock?: Clock;
}

/** After a report, further reports about the same APIService are ignored for this time. */
const recheckPauseMilliseconds = 5_000;

/**
 * @returns a function to call with the name of an APIService whose server was not reached. Its promise
 *   resolves when the check is done and a changed status is written.
 */
export function reportUnreachable({ server, log, check, clock = realClock }: ReportOptions) {
  const client = apiClient({ server, user: masterUser, userAgent: 'kube-aggregator' });
  const asked = new Map<string, number>();
  return async (name: string): Promise<void> => {
    if (clock.now() - (asked.get(name) ?? -recheckPauseMilliseconds) < recheckPauseMilliseconds) return;
    asked.set(name, clock.now());
    try {
      await report(client, name, check, timeOf(clock.wallNow()));
    } catch (error) {
      log.debug({ name, error: String(error) }, 'could not mark an API service as unavailable');
    }
  };
}

/** @throws ApiError */
async function report(client: ApiClient, name: string, check: CheckApiService, now: string): Promise<void> {
  const apiService = await client.find({ ...resources.apiServices, namespace: '', name });
  if (apiService === null || !isRemote(apiService)) return;
  const why = hasCondition(apiService, 'Available') ? await check(apiService) : null;
  if (why === null) return;
  const verdict = failed('FailedDiscoveryCheck', why);
  for (const write of planAvailability({ apiService, verdict, now })) await perform(client, write);
}
