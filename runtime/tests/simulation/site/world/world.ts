/**
 * Virtual time for all programs of a site. One event runs at a time, together with all promises that it
 * resolves. Programs affect each other only through events, so a variable can name the running program.
 */
import { seededRandom } from '../../../../raft/testing/seeded-random.ts';
import { EventHeap } from '../../event-heap.ts';
import type { Disk } from './disk.ts';

/** The hardware on which programs run. */
export interface Computer {
  readonly name: string;
  readonly address: string;
  readonly world: World;
  readonly disk: Disk;
  /** Null while the power is off. */
  readonly kernel: Program | null;
  /** How far its clock is ahead of the true date. */
  readonly clockErrorMilliseconds: number;
  /** Whether its packets reach that computer's cable. */
  reaches(other: Computer): boolean;
}

/** The true date at which each history begins. */
export const firstDate = Date.UTC(2027, 2, 1, 9);

export interface ScheduledEvent {
  readonly time: number;
  readonly number: number;
  readonly program: Program;
  /** Set it to null to cancel the event. */
  act: (() => void) | null;
}

/** Node.js runs all promises between two immediates, and one turn of its loop for many is faster. */
const eventsPerTurn = 256;

let running: Program | null = null;

/** Null while the modules are loaded. */
export function runningProgram(): Program | null {
  return running;
}

export function current(): Program {
  if (running === null) throw new Error('The simulated host was used outside of a simulated program.');
  return running;
}

export class World {
  /** Milliseconds since the history began. */
  now = 0;
  steps = 0;
  /** Depends on the time and order of all events. */
  hash = 0;
  /** Multiplies the delays of disks and links. */
  readonly slowness: number;
  readonly random: () => number;
  /** The computers by their addresses. */
  readonly computers = new Map<string, Computer>();
  readonly #events = new EventHeap<ScheduledEvent>();
  #lastNumber = 0;
  #hasEnded = false;

  constructor(seed: number, slowness: number) {
    this.slowness = slowness;
    this.random = seededRandom(seed);
  }

  between(min: number, max: number): number {
    return min + this.random() * (max - min);
  }

  schedule(program: Program, milliseconds: number, act: () => void): ScheduledEvent {
    const event = { time: this.now + milliseconds, number: ++this.#lastNumber, program, act };
    this.#events.push(event);
    return event;
  }

  /** Resolves after `end`, or when no event is left. An error of an event is an uncaught exception. */
  async run(): Promise<void> {
    const step = (): void => this.#step();
    while (!this.#hasEnded) {
      for (let count = 0; count < eventsPerTurn; count += 1) setImmediate(step);
      await new Promise((resolve) => setImmediate(resolve));
    }
    running = null;
  }

  end(): void {
    this.#hasEnded = true;
  }

  #step(): void {
    if (this.#hasEnded) return;
    let event = this.#events.pop();
    while (event !== null && (event.act === null || !event.program.isAlive)) event = this.#events.pop();
    if (event === null) return void this.end();
    this.now = event.time;
    this.steps += 1;
    this.hash = Math.imul(this.hash ^ event.number ^ (event.time * 1000), 0x01000193);
    running = event.program;
    event.act?.();
  }
}

/** A process with all its threads, or a kernel. Its events are dropped when it ends. */
export class Program {
  isAlive = true;
  /** The number of its calls of `setTimeout` and rounds of `setInterval` that have fired. */
  firedTimers = 0;
  readonly computer: Computer;
  readonly world: World;
  readonly startedAt: number;
  /** The values of `threadState`. */
  readonly states = new Map<unknown, unknown>();
  /** These release the program's ports and files. They must not run any of its code. */
  readonly onEnd = new Set<() => void>();

  constructor(computer: Computer) {
    this.computer = computer;
    this.world = computer.world;
    this.startedAt = computer.world.now;
  }

  after(milliseconds: number, act: () => void): ScheduledEvent {
    return this.world.schedule(this, milliseconds, act);
  }

  /** Runs work in this program for the running one. Rejects if this program ends, or after the limit. */
  call<Result>(work: () => Result | Promise<Result>, limitMilliseconds = 30_000): Promise<Result> {
    const caller = current();
    return new Promise((resolve, reject) => {
      const answer = (settle: () => void): void => {
        this.onEnd.delete(giveUp);
        limit.act = null;
        caller.after(0, settle);
      };
      const giveUp = (): void => answer(() => reject(new Error(`${this.computer.name} does not answer`)));
      const limit = caller.after(this.isAlive ? limitMilliseconds : 1, giveUp);
      this.onEnd.add(giveUp);
      this.after(0, async () => {
        try {
          const result = await work();
          answer(() => resolve(result));
        } catch (error) {
          answer(() => reject(error));
        }
      });
    });
  }

  end(): void {
    this.isAlive = false;
    for (const release of this.onEnd) release();
    this.onEnd.clear();
  }
}
