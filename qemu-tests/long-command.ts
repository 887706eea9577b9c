/** Shared code of this folder's long commands: reading options, and exiting with the right code. */
import { globSync } from 'node:fs';
import path from 'node:path';
import { type ParseArgsConfig, parseArgs } from 'node:util';
import { messageOf } from '../runtime/base/message-of.ts';

/** The command line is wrong. The exit code is 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

type OptionTypes = NonNullable<ParseArgsConfig['options']>;
type Values<Options extends OptionTypes> = ReturnType<
  typeof parseArgs<{ args: string[]; options: Options; strict: true }>
>['values'];

/** Returns the options as `parseArgs` reads them. Throws `UsageError`. */
export function readWords<const Options extends OptionTypes>(
  words: readonly string[],
  options: Options,
): Values<Options> {
  try {
    return parseArgs({ args: [...words], options, strict: true }).values;
  } catch (error) {
    throw new UsageError(messageOf(error));
  }
}

export function readNumber(name: string, text: string, least: number, most: number): number {
  const number = Number(text);
  if (Number.isInteger(number) && number >= least && number <= most) return number;
  throw new UsageError(`--${name} ${text}: it must be a whole number from ${least} to ${most}`);
}

/** Parses a comma-separated list of known names. If the option is not given, returns all known names. */
export function chooseFrom(
  name: string,
  text: string | undefined,
  known: readonly string[],
): readonly string[] {
  if (text === undefined) return known;
  const chosen = text.split(',');
  const unknown = chosen.find((one) => !known.includes(one));
  if (unknown !== undefined)
    throw new UsageError(`--${name} ${unknown}: this name is unknown. Choose from: ${known.join(', ')}`);
  return chosen;
}

/** The names of the recipes in this repository whose boot chain runs in QEMU. */
export function recipeNames(): readonly string[] {
  return globSync('recipes/*.yaml')
    .sort()
    .map((file) => path.basename(file, '.yaml'))
    .filter((name) => name !== 'raspberry-pi-5' && name !== 'linux');
}

/** Runs the command. If it throws, prints one message and sets the exit code. */
export function runCommand(name: string, main: () => Promise<void>): void {
  main().catch((error: unknown) => {
    process.stderr.write(`${name}: ${messageOf(error)}\n`);
    process.exitCode = error instanceof UsageError ? 2 : 1;
  });
}
