/** Probes addresses before a Service gets one of them. Pure. */
import type { Reports } from './helper-session.ts';
import { Occupancy } from './occupancy.ts';
import type { Placement } from './site-links.ts';
import type { Timing } from './timing.ts';

export type Verdict = { readonly kind: 'checking' | 'free' } | Exclude<Placement, { kind: 'link' }>;

/** How long a verdict is valid, and how long a check may take. */
const validTicks = 40;

export class AddressChecks {
  readonly #timing: Timing;
  readonly #running = new Map<string, { readonly occupancy: Occupancy; readonly endTick: number }>();
  readonly #done = new Map<string, { readonly verdict: Verdict; readonly endTick: number }>();
  #ticks = 0;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  /** Starts a check if there is no recent one. An occupied address stays so until that has ended. */
  verdict(address: string): Verdict {
    const done = this.#done.get(address);
    if (done !== undefined && this.#ticks < done.endTick) return done.verdict;
    if (!this.#running.has(address))
      this.#running.set(address, {
        occupancy: new Occupancy(this.#timing),
        endTick: this.#ticks + validTicks,
      });
    return done?.verdict.kind === 'unusable' ? done.verdict : { kind: 'checking' };
  }

  toProbe(): readonly string[] {
    return [...this.#running.keys()];
  }

  tick(reports: Reports): void {
    this.#ticks += 1;
    for (const [address, { occupancy, endTick }] of this.#running) {
      if (reports[address]) occupancy.hear(reports[address]);
      const problem = occupancy.problem(address);
      // If this node cannot probe, the address passes. The node that takes it probes in any case.
      if (problem === null && !occupancy.isFree && this.#ticks < endTick) continue;
      const verdict: Verdict = problem === null ? { kind: 'free' } : { kind: 'unusable', problem };
      this.#done.set(address, { verdict, endTick: this.#ticks + validTicks });
      this.#running.delete(address);
    }
  }
}
