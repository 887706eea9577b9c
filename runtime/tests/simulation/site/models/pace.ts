/**
 * The clock of the parts that wait for minutes and hours: rollout, trials and long faults. While the site is
 * calm, it skips ahead each second. Raft, leases and controllers keep their clocks, so an hour of waiting
 * costs only about 20 s of their heartbeats.
 */
import type { Clock } from '../../../../base/clock.ts';
import { current, type World } from '../world/world.ts';

/** Rollout and trial must count this whole time between two looks (`shortcuts` in `bundle.ts`). */
const maxSkipMilliseconds = 280_000;

export class Pace {
  readonly #world: World;
  readonly #timers = new Set<{ readonly dueAt: number; readonly hurry: () => void }>();
  readonly #holds = new Set<{ readonly until: number }>();
  #skipped = 0;
  #calmAt = 0;

  constructor(world: World) {
    this.#world = world;
  }

  readonly now = (): number => this.#world.now + this.#skipped;

  readonly after = (milliseconds: number, run: () => void): (() => void) => {
    const program = current();
    const cancel = (): void => {
      event.act = null;
      this.#timers.delete(timer);
    };
    const fire = (): void => {
      cancel();
      run();
    };
    const hurry = (): void => {
      cancel();
      event = program.after(this.#world.between(0, 500), fire);
    };
    let event = program.after(Math.max(1, milliseconds), fire);
    const timer = { dueAt: this.now() + milliseconds, hurry };
    this.#timers.add(timer);
    return cancel;
  };

  readonly wait = (seconds: number): Promise<void> =>
    new Promise((resolve) => this.after(seconds * 1000, resolve));

  /** Stops the skipping for the time that the other parts need to react to an event. */
  slowDown(seconds: number): void {
    this.#calmAt = Math.max(this.#calmAt, this.#world.now + seconds * 1000);
  }

  /** Stops the skipping until the returned function is called, but at most for this time. */
  hold(seconds: number): () => void {
    const hold = { until: this.#world.now + seconds * 1000 };
    this.#holds.add(hold);
    return () => this.#holds.delete(hold);
  }

  /** Keeps the next skip to about a minute. */
  skipGently(): void {
    this.slowDown(-3);
  }

  /** Call it once a second. */
  tick(): void {
    if ([...this.#holds].some(({ until }) => until > this.#world.now)) this.slowDown(1);
    const calmSeconds = Math.max(0, this.#world.now - this.#calmAt) / 1000;
    this.#skipped += Math.min(maxSkipMilliseconds, 4_000 * calmSeconds * calmSeconds);
    for (const timer of this.#timers) if (timer.dueAt <= this.now()) timer.hurry();
  }

  /** Returns a function that gives a context this clock, counted from the start of the running program. */
  clockGiver(): <Context extends { readonly clock: Clock }>(context: Context) => Context {
    const startedAt = current().startedAt + this.#skipped;
    const now = (): number => this.now() - startedAt;
    return (context) => ({ ...context, clock: { ...context.clock, now, after: this.after } });
  }
}
