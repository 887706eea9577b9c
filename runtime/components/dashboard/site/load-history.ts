/** Keeps the last hour of this machine's load in memory, so that there are graphs without `monitoring`. */
import type { MonotonicClock } from '../../../base/clock.ts';
import { repeat } from '../../../base/repeat.ts';
import type { MachineLoad } from '../../../kubernetes/node/stats/machine-load.ts';
import type { Load } from '../views.ts';

/** Shares are from 0 to 1. The age is monotonic, so a clock that jumps does not bend a graph. */
export interface LoadSample {
  readonly ageSeconds: number;
  readonly processor: number | null;
  readonly memory: number;
  readonly disk: number;
  readonly celsius: number | null;
}

export const sampleSeconds = 15;
const maxSamples = 3600 / sampleSeconds;

export class LoadHistory {
  readonly #read: () => MachineLoad;
  readonly #measured: MachineLoad[] = [];

  constructor(read: () => MachineLoad, { clock, signal }: { clock: MonotonicClock; signal: AbortSignal }) {
    this.#read = read;
    void repeat({ clock, signal, everyMilliseconds: sampleSeconds * 1000 }, () => {
      if (this.#measured.push(read()) > maxSamples) this.#measured.shift();
    });
  }

  now(): Load {
    const load = this.#read();
    const before = this.#measured.findLast(({ uptimeSeconds }) => uptimeSeconds < load.uptimeSeconds - 2);
    const { cpuSeconds: _, ...rest } = load;
    return { ...rest, processor: busyShare(before, load) };
  }

  samples(): readonly LoadSample[] {
    const { uptimeSeconds } = this.#read();
    return this.#measured.map((load, index) => ({
      ageSeconds: Math.round(uptimeSeconds - load.uptimeSeconds),
      processor: busyShare(this.#measured[index - 1], load),
      memory: shareOf(load.usedMemoryBytes, load.memoryBytes),
      disk: shareOf(load.usedDiskBytes, load.diskBytes),
      celsius: load.celsius,
    }));
  }
}

function busyShare(before: MachineLoad | undefined, { cpuSeconds, uptimeSeconds, cores }: MachineLoad) {
  return before
    ? shareOf(cpuSeconds - before.cpuSeconds, (uptimeSeconds - before.uptimeSeconds) * cores)
    : null;
}

function shareOf(part: number, whole: number): number {
  return whole > 0 ? Math.round(Math.min(1, Math.max(0, part / whole)) * 1000) / 1000 : 0;
}
