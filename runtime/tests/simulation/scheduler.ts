/**
 * Virtual time. Events run in order of their time, and events with the same time in order of their creation.
 * Every event is added to a hash of the run, so that two runs of a seed can be compared. The last events are
 * kept for the report of a failed run.
 */
import { crc32 } from 'node:zlib';
import type { Cancel } from '../../datastore/clock.ts';
import { EventHeap } from './event-heap.ts';

interface Event {
  readonly time: number;
  readonly number: number;
  readonly label: string;
  act: (() => void) | null;
}

const eventsShown = 60;

export class Scheduler {
  /** Milliseconds since the start of the run. */
  now = 0;
  steps = 0;
  /** Hash of the labels and times of all events and notes so far. */
  hash = 0;
  #heap = new EventHeap<Event>();
  #lastNumber = 0;
  #recent: string[] = [];

  after(milliseconds: number, label: string, act: () => void): Cancel {
    this.#lastNumber += 1;
    const event = { time: this.now + Math.max(0, milliseconds), number: this.#lastNumber, label, act };
    this.#heap.push(event);
    return () => {
      (event as Event).act = null;
    };
  }

  /**
   * Runs the next event, and then all promise callbacks that the event makes ready to run. Returns false if
   * there is no event.
   */
  async step(): Promise<boolean> {
    const event = this.#next();
    if (event === null) return false;
    this.now = event.time;
    this.steps += 1;
    this.#record(event.label);
    event.act?.();
    // Let the callbacks of resolved promises run before the next event. Their order is always the same.
    await new Promise((resolve) => setImmediate(resolve));
    return true;
  }

  /** Adds a line to `hash` and `recent`, without an event. */
  note(label: string): void {
    this.#record(label);
  }

  get recent(): readonly string[] {
    return this.#recent.slice(-eventsShown);
  }

  #record(label: string): void {
    const line = `${this.now.toFixed(3)} ${label}`;
    this.hash = crc32(line, this.hash);
    this.#recent.push(line);
    if (this.#recent.length > 4 * eventsShown) this.#recent = this.#recent.slice(-eventsShown);
  }

  #next(): Event | null {
    for (;;) {
      const event = this.#heap.pop();
      if (event === null || event.act !== null) return event;
    }
  }
}
