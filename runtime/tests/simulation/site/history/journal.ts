/** Records what happens in a history, and its first broken promise. */
import { crc32 } from 'node:zlib';
import type { RunFailure } from '../../run-result.ts';
import type { World } from '../world/world.ts';

/** The numbers are those of docs/promises.md. */
export type Rule =
  | '1: acknowledged writes survive'
  | '2: one writer'
  | '3: no older program gets the data'
  | '4: a bad version does not stay in silence'
  | '5: the site recovers by itself'
  | '6: a held version does not start'
  | '7: the status is true'
  | '8: time goes on'
  | 'no crash';

export class Journal {
  failure: RunFailure | null = null;
  /** Covers the history and the agents' logs. */
  hash = 0;
  readonly faults: Record<string, number> = {};
  readonly #lines: string[] = [];
  readonly #world: World;
  readonly #print: ((line: string) => void) | undefined;

  /** @param print gets the history together with the agents' logs */
  constructor(world: World, print?: (line: string) => void) {
    this.#world = world;
    this.#print = print;
  }

  tell(sentence: string): void {
    this.#lines.push(this.log(sentence));
  }

  /** Records a detail that the short history leaves out. */
  log(text: string): string {
    const line = `${(this.#world.now / 1000).toFixed(1).padStart(8)} s  ${text}`;
    this.hash = crc32(line, this.hash);
    this.#print?.(line);
    return line;
  }

  /** Ends the history. */
  fail(rule: Rule, message: string): void {
    this.failure ??= { rule, message: `${rule}: ${message}`, lastEvents: [...this.#lines] };
    this.#world.end();
  }
}

export function durationText(seconds: number): string {
  if (seconds < 300) return `${Math.round(seconds)} s`;
  return seconds < 100_000 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 86_400)} days`;
}
