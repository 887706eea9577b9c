/** One run of a scenario: a version of Trivet, the size of its input, and an empty working directory. */
import { readFileSync } from 'node:fs';
import type { Command, Words } from '../../../testing/command.ts';

export interface Timing {
  readonly seconds: number;
  /** Counts the command and the programs that it has waited for, but no agent. */
  readonly processorSeconds: number;
}

export interface Trial {
  /** Runs in `directory`, and is not timed. */
  readonly trivet: Command;
  readonly directory: string;
  /** 1 or 10. */
  readonly scale: number;
  /** Runs `trivet`, and records its times in this row. Rejects if it fails, or does not print `expected`. */
  readonly time: (row: string, words: Words, expected: string) => Promise<void>;
}

export async function timeCommand(trivet: Command, words: Words, expected: string): Promise<Timing> {
  const [startedAt, usedBefore] = [performance.now(), commandSeconds()];
  const { code, out, err } = await trivet.run(words);
  if (code !== 0 || !(out + err).includes(expected))
    throw new Error(`trivet ${words} ended with ${code}, and should print "${expected}":\n${out}${err}`);
  return { seconds: (performance.now() - startedAt) / 1000, processorSeconds: commandSeconds() - usedBefore };
}

/** The processor time of the commands that have ended: `cutime` and `cstime` of proc(5). */
export function commandSeconds(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ');
  return (Number(fields[13]) + Number(fields[14])) / 100;
}
