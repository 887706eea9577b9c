/** Registers commands and their help texts with the parser. */
import type { CAC } from 'cac';
import { type Command, Input } from './command.ts';
import { type CommandGroup, formatCommandHelp, formatProgramHelp } from './help.ts';

export function addCommands(cli: CAC, commands: readonly Command[]): void {
  for (const { name, takes, summary, options, internalOptions = [], run } of commands) {
    const command = cli.command(takes === undefined ? name : `${name} ${takes}`, summary);
    for (const [flags, meaning, usual] of [...options, ...internalOptions]) {
      command.option(flags, meaning, usual === undefined ? {} : { default: usual });
    }
    command.action(() => run(new Input(cli.args, cli.options, name)));
  }
}

/** @param about one line about the program */
export function setHelp(cli: CAC, about: string, groups: readonly CommandGroup[]): void {
  cli.help(() => {
    const name = cli.matchedCommand?.name;
    const command = groups.flatMap(({ commands }) => commands).find((each) => each.name === name);
    return [{ body: command === undefined ? formatProgramHelp(about, groups) : formatCommandHelp(command) }];
  });
}
