/** Gives the Node an event after an unplanned restart. The API may be away for long after a power cut. */

import { type Clock, timeOf } from '../../base/clock.ts';
import { retry } from '../../base/repeat.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';

export interface RestartEventOptions {
  readonly client: Pick<ApiClient, 'create'>;
  readonly nodeName: () => string | null;
  readonly bootId: string;
  /** Returns no text if the restart was planned. */
  readonly explain: () => readonly string[];
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Resolves when the event exists, or when the signal is aborted. */
export async function tellRestart(options: RestartEventOptions): Promise<void> {
  const { nodeName, explain, clock, signal } = options;
  await retry({ clock, signal, everyMilliseconds: 5_000 }, async () => {
    const [[message], name] = [explain(), nodeName()];
    return message === undefined || (name !== null && (await createEvent(options, name, message)));
  });
}

function createEvent(
  { client, bootId, clock }: RestartEventOptions,
  name: string,
  message: string,
): Promise<boolean> {
  const now = timeOf(clock.wallNow());
  const event = {
    apiVersion: 'v1',
    kind: 'Event',
    // The fixed name prevents a second event when the agent restarts.
    metadata: { namespace: 'default', name: `${name}.${bootId}` },
    // `kubectl describe node` finds events that have the node's name as their UID.
    involvedObject: { kind: 'Node', name, uid: name },
    type: 'Warning',
    reason: 'Rebooted',
    message,
    source: { component: 'kubelet', host: name },
    firstTimestamp: now,
    lastTimestamp: now,
    count: 1,
  };
  return client.create(resources.events, event).then(
    () => true,
    (error: unknown) => error instanceof ApiError && error.reason === 'AlreadyExists',
  );
}
