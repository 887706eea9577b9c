/** Prints the result of a command: as JSON with `--json`, and otherwise for a person. */
import { textOfLines } from '../base/terminal-output.ts';
import type { Input } from './words/command.ts';

/** Each line stays one line, also if it quotes foreign text. */
export function print(input: Input, json: unknown, lines: readonly string[]): void {
  printText(input, json, textOfLines(lines));
}

/** @param text ends with a line break */
export function printText(input: Input, json: unknown, text: string): void {
  process.stdout.write(input.flag('json') ? `${JSON.stringify(json, null, 2)}\n` : text);
}
