/** Registers commands and their help texts with the parser. */

import type { CAC } from 'cac';
import { type Command, Input } from './command.ts';
import { formatCommandHelp, formatProgramHelp } from './help.ts';
import { distinctOptions, flagOf } from './operations.ts';
import { checkOptions, keyOf } from './option-rules.ts';

export function addCommands(cli: CAC, commands: readonly Command[]): void {
  for (const command of commands) {
    const { name, takes, summary } = command;
    const added = cli.command(takes === undefined ? name : `${name} ${takes}`, summary);
    // The parser gets no defaults, because they could not be told from typed options.
    for (const [flags, meaning] of allOptions(command)) added.option(flags, meaning);
    added.action(() => runCommand(command, cli.args, cli.options));
  }
}

/** Checks the typed options, adds the defaults, and runs the command. */
export function runCommand(
  command: Command,
  args: readonly string[],
  typed: Readonly<Record<string, unknown>>,
): unknown {
  checkOptions(command, args, typed);
  const defaults = Object.fromEntries(
    allOptions(command).map((option) => [keyOf(flagOf(option)), option[2]]),
  );
  return command.run(new Input(args, { ...defaults, ...typed }, command));
}

function allOptions({ options, internalOptions = [] }: Command) {
  return distinctOptions([...options, ...internalOptions]);
}

/** @param about the text before the list of commands */
export function setHelp(cli: CAC, about: string, commands: readonly Command[]): void {
  cli.help(() => {
    const name = cli.matchedCommand?.name;
    const command = commands.find((each) => each.name === name);
    const body = command ? formatCommandHelp(command, cli.args[0]) : formatProgramHelp(about, commands);
    return [{ body }];
  });
}
