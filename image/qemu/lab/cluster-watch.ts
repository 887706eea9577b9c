/**
 * Requests the status of every machine again and again. Each machine has its own loop, so a machine that is
 * slow or off does not delay the requests to the others.
 */
import type { ClusterStatus } from '../../../runtime/admin/protocol.ts';
import type { Machine } from '../machine/machine.ts';
import { askStatus } from './observe.ts';

export interface MachineView {
  readonly name: string;
  readonly isRunning: boolean;
  /**
   * The latest answer of the machine's agent. Null if the machine is off or has not answered yet, or if the
   * answer is too old.
   */
  readonly status: ClusterStatus | null;
}

/**
 * An answer is too old after `staleMilliseconds` or after (`margin` * the time that the request took),
 * whichever is longer.
 */
const staleMilliseconds = 20_000;
const margin = 4;

interface Answer {
  readonly status: ClusterStatus;
  readonly at: number;
  readonly tookMilliseconds: number;
}

export class ClusterWatch {
  readonly #machines: readonly Machine[];
  readonly #pauseMilliseconds: number;
  readonly #answers = new Map<Machine, Answer>();
  readonly #stop = new AbortController();

  /**
   * Starts requesting immediately.
   * @param onAnswer called after every request, even if the machine did not answer.
   * @param pauseMilliseconds the time between two requests to one machine
   */
  constructor(
    machines: readonly Machine[],
    onAnswer: (views: readonly MachineView[]) => void,
    pauseMilliseconds = 500,
  ) {
    this.#machines = machines;
    this.#pauseMilliseconds = pauseMilliseconds;
    for (const machine of machines) void this.#follow(machine, onAnswer);
  }

  get views(): readonly MachineView[] {
    return this.#machines.map((machine) => ({
      name: machine.name,
      isRunning: machine.isRunning,
      status: this.#fresh(machine),
    }));
  }

  stop(): void {
    this.#stop.abort();
  }

  async #follow(machine: Machine, onAnswer: (views: readonly MachineView[]) => void): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      const askedAt = performance.now();
      const status = await askStatus(machine);
      const at = performance.now();
      if (status) this.#answers.set(machine, { status, at, tookMilliseconds: at - askedAt });
      if (!machine.isRunning) this.#answers.delete(machine);
      if (!signal.aborted) onAnswer(this.views);
      await new Promise((resolve) => setTimeout(resolve, this.#pauseMilliseconds));
    }
  }

  #fresh(machine: Machine): ClusterStatus | null {
    const answer = this.#answers.get(machine);
    if (answer === undefined) return null;
    const patience = Math.max(staleMilliseconds, margin * answer.tookMilliseconds);
    return performance.now() - answer.at < patience ? answer.status : null;
  }
}
