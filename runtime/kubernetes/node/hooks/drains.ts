/**
 * Waits until no node sends new connections to a terminating pod. A program may exit as soon as it gets
 * SIGTERM, but other nodes still send it connections for a moment. Without the wait, those connections would
 * fail.
 */

import { pause } from '../../../base/clock.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { Endpoint, EndpointSlice } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import type { NodeContext } from '../context.ts';

export interface DrainsOptions extends Pick<NodeContext, 'clock' | 'signal'> {
  /** The EndpointSlices of a namespace. */
  readonly slicesIn: (namespace: string) => readonly EndpointSlice[];
}

/** After the endpoint has changed, even slow nodes update their Service rules within this time. */
const spreadMilliseconds = 3_000;
const pollMilliseconds = 100;

export class Drains {
  readonly #options: DrainsOptions;
  /** The running and the finished waits, by the pod's UID. */
  readonly #drains = new Map<string, Promise<void>>();

  constructor(options: DrainsOptions) {
    this.#options = options;
  }

  /** Resolves at once if no Service selects the pod, or if this pod has already waited. Never rejects. */
  wait(pod: Pod, limitMilliseconds: number): Promise<void> {
    const uid = pod.metadata?.uid ?? '';
    const drain = this.#drains.get(uid) ?? this.#run(pod, limitMilliseconds);
    this.#drains.set(uid, drain);
    return drain;
  }

  /** Call this when nothing of the pod is left on the node. */
  forget(uid: string): void {
    this.#drains.delete(uid);
  }

  async #run(pod: Pod, limitMilliseconds: number): Promise<void> {
    const { clock, signal } = this.#options;
    if (this.#endpointsOf(pod).length === 0) return;
    const deadlineMilliseconds = clock.now() + limitMilliseconds;
    while (this.#endpointsOf(pod).some(isChosen) && clock.now() < deadlineMilliseconds && !signal.aborted)
      await pause(clock, pollMilliseconds, signal);
    await pause(clock, Math.min(spreadMilliseconds, Math.max(0, deadlineMilliseconds - clock.now())), signal);
  }

  #endpointsOf({ metadata }: Pod): readonly Endpoint[] {
    const slices = this.#options.slicesIn(metadata?.namespace ?? '');
    return slices.flatMap(({ endpoints }) =>
      (endpoints ?? []).filter(({ targetRef }) => targetRef?.uid === metadata?.uid),
    );
  }
}

/** Returns whether nodes prefer this endpoint for new connections. They avoid terminating endpoints. */
function isChosen({ conditions }: Endpoint): boolean {
  return conditions?.ready !== false && conditions?.terminating !== true;
}
