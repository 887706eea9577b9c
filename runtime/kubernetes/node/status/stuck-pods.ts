/** Reports pods whose work fails again and again, for example because their old sandbox cannot be stopped. */
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { TellEvent } from '../events.ts';

interface Failure {
  readonly tellAtMilliseconds: number;
  readonly warning?: string;
}

const quietMilliseconds = 10_000;
const repeatMilliseconds = 600_000;
const maxWarnings = 3;

export class StuckPods {
  readonly #failures = new Map<string, Failure>();
  readonly #tell: TellEvent;
  readonly #now: () => number;

  /** @param now monotonic milliseconds */
  constructor(tell: TellEvent, now: () => number) {
    this.#tell = tell;
    this.#now = now;
  }

  add(pod: Pod, why: string): void {
    const { uid = '', namespace, name } = pod.metadata ?? {};
    const known = this.#failures.get(uid);
    if (known === undefined) this.#failures.set(uid, { tellAtMilliseconds: this.#now() + quietMilliseconds });
    if (known === undefined || this.#now() < known.tellAtMilliseconds) return;
    const warning = `The pod ${namespace}/${name} is stuck, and the node keeps trying: ${JSON.stringify(why)}.`;
    this.#failures.set(uid, { tellAtMilliseconds: this.#now() + repeatMilliseconds, warning });
    this.#tell(pod, { type: 'Warning', reason: 'FailedSync', message: `The node keeps trying: ${why}` });
  }

  forget(uid: string): void {
    this.#failures.delete(uid);
  }

  warnings(): readonly string[] {
    return [...this.#failures.values()].flatMap(({ warning }) => warning ?? []).slice(0, maxWarnings);
  }
}
