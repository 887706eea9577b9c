/** An operation of `trivet fleet`, as data, and the check of a command line against it. */

import { redrawLine } from '../../runtime/base/terminal-output.ts';
import type { Input, Option } from '../../runtime/cli/words/command.ts';
import { onlyFor, operationName } from '../../runtime/cli/words/operations.ts';
import { BuildError } from '../base/build-error.ts';

export interface FleetOperation {
  /** The name and the arguments, such as `show SITE`. `[SITE]` is optional, and `SITE...` may be repeated. */
  readonly usage: string;
  readonly summary: string;
  /** Without defaults, because operations give one flag different meanings. */
  readonly options: readonly Option[];
  readonly examples: readonly string[];
  /** @param args the arguments after the operation's name */
  readonly run: (input: Input, args: readonly string[]) => Promise<unknown>;
}

export const fleetOption: Option = ['--fleet <dir>', 'The directory of the fleet (default: ./fleet)'];

export function fleetDirectoryOf(input: Input): string {
  return input.text('fleet') ?? 'fleet';
}

export function warn(text: string): void {
  process.stderr.write(`warning: ${text}\n`);
}

/** Replaces the last such line on a terminal. */
export function showProgress(text: string): void {
  if (process.stderr.isTTY) redrawLine(process.stderr, text);
}

/** The options of all operations. Each is marked with its operation, unless all operations take it. */
export function mergeOptions(operations: readonly FleetOperation[]): readonly Option[] {
  const isShared = (option: Option): boolean => operations.every(({ options }) => options.includes(option));
  return [
    ...operations.flatMap((one) =>
      onlyFor([nameOf(one)], ...one.options.filter((option) => !isShared(option))),
    ),
    ...operations[0]!.options.filter(isShared),
  ];
}

/** Runs the named operation. Refuses wrong numbers of arguments. */
export function runOperation(operations: readonly FleetOperation[], input: Input): Promise<unknown> {
  const [name, ...args] = input.args;
  const operation = operations.find((one) => nameOf(one) === name);
  if (operation === undefined)
    throw wrongUsage('fleet', `has no operation "${name}", only ${operations.map(nameOf).join(', ')}`);
  // The parser accepts the program's own --version after every command.
  if (input.flag('version'))
    throw wrongUsage(`fleet ${name}`, `does not take --version; status selects a version with --runs`);
  const expected = operation.usage.split(' ').slice(1);
  const missing = expected.filter((word) => !word.startsWith('['))[args.length];
  if (missing !== undefined) throw wrongUsage(`fleet ${name}`, `needs ${missing.replace('...', '')}`);
  if (args.length > expected.length && !operation.usage.includes('...'))
    throw wrongUsage(`fleet ${name}`, `has too many arguments: "${args[expected.length]}"`);
  return operation.run(input, args);
}

function nameOf({ usage }: FleetOperation): string {
  return operationName(usage);
}

function wrongUsage(command: string, text: string): BuildError {
  return new BuildError('usage', `trivet ${command} ${text}. See: trivet ${command} --help`);
}
