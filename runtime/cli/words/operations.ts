/** Derives the description of a subcommand, such as `fleet status`, from that of its command. */
import type { Command, Option } from './command.ts';

/** Marks options that only some operations take. A flag may have another meaning for other operations. */
export function onlyFor(operations: readonly string[], ...options: readonly Option[]): Option[] {
  return options.map(([flags, meaning, usual, , rule]) => [flags, meaning, usual, operations, rule]);
}

/** The first word of a usage such as `show SITE`. It is empty for the command without an operation. */
export function operationName(usage: string): string {
  return usage.split(' ')[0]!;
}

export function optionsFor({ options }: Command, operation: string): Option[] {
  return options.filter(([, , , operations]) => operations?.includes(operation) ?? true);
}

export function flagOf([flags]: Option): string {
  return /--[\w-]+/.exec(flags)![0];
}

/** Each flag once, with its first meaning. */
export function distinctOptions(options: readonly Option[]): Option[] {
  return [...Map.groupBy(options, flagOf).values()].map(([first]) => first!);
}

export interface Subcommand {
  readonly name: string;
  /** The words after `trivet`, such as `fleet show SITE`. */
  readonly usage: string;
  readonly summary: string;
  readonly options: readonly Option[];
  readonly examples: readonly string[];
}

export function subcommandsOf(command: Command): Subcommand[] {
  return Object.entries(command.operations ?? {})
    .filter(([usage]) => usage !== '')
    .map(([usage, summary]) => {
      const name = operationName(usage);
      const mention = new RegExp(`trivet ${command.name} ${name}(?![\\w-])`);
      return {
        name,
        usage: `${command.name} ${usage}`,
        summary,
        options: optionsFor(command, name),
        examples: command.examples.filter((example) => mention.test(example)),
      };
    });
}
