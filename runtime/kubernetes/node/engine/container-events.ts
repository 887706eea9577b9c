/**
 * Follows containerd's events about containers. containerd queues its events, so the caller also receives
 * events that happened before the call.
 */

import { sleep } from '../../../base/host/time.ts';
import { type CriMessage, criMethod } from './cri-messages.ts';
import type { GrpcSocket } from './grpc-socket.ts';

export type ContainerEvent = CriMessage<'ContainerEventResponse'>;

export type ContainerNews =
  | { readonly kind: 'event'; readonly event: ContainerEvent }
  /**
   * Events may have been lost, so the caller must list all containers. `followContainers` also yields this
   * value first.
   *
   * The caller should also list all containers at regular intervals. If the agent restarts while containerd
   * keeps running, containerd sends the next event to the old agent's connection, and this event is lost
   * (containerd issue 7318).
   */
  | { readonly kind: 'interrupted' };

const method = criMethod('RuntimeService/GetContainerEvents', 'GetEventsRequest', 'ContainerEventResponse');

const connectMilliseconds = 1_000;
const pauseMilliseconds = 100;

/** Ends only when `signal` is aborted. If the connection breaks, waits for containerd and continues. */
export async function* followContainers(
  connection: GrpcSocket,
  signal: AbortSignal,
): AsyncGenerator<ContainerNews, void, undefined> {
  while (!signal.aborted) {
    if (await connection.isConnected(connectMilliseconds)) {
      try {
        yield { kind: 'interrupted' };
        for await (const event of connection.responses(method, {}, { signal }))
          yield { kind: 'event', event };
      } catch {
        // Ignore the error, because the caller's next call to containerd will report it.
      }
    }
    // Without this pause, the loop would use a whole CPU while containerd refuses connections or calls.
    await sleep(pauseMilliseconds, undefined, { signal }).catch(() => {});
  }
}
