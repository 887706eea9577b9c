/**
 * A command of the program, as data. The parser, the help, the shell completion, "Did you mean" and the
 * command reference all use the same description.
 */

import type { Addon } from '../../components/declaration.ts';
import { CommandError } from './command-error.ts';
import type { Group } from './groups.ts';

export interface Command {
  readonly name: string;
  readonly group: Group;
  /** The arguments, such as `<operation> [id]`. Required ones are in angle brackets. */
  readonly takes?: string;
  /** One line without a full stop. It begins with a verb. */
  readonly summary: string;
  /** Further details, in full sentences. */
  readonly details?: string;
  /** The operations: the words after the command's name, and what they do. */
  readonly operations?: Readonly<Record<string, string>>;
  /** For a long list of operations: titles, each with the usages below it. */
  readonly operationGroups?: Readonly<Record<string, readonly string[]>>;
  readonly options: readonly Option[];
  /** Operations and options that only systemd or the agent use. Help, completion and reference omit them. */
  readonly internalOperations?: Readonly<Record<string, string>>;
  readonly internalOptions?: readonly Option[];
  /** The keys that `--set` takes, for each operation. */
  readonly settings?: Readonly<Record<string, Addon['settings']>>;
  /** Whole command lines. */
  readonly examples: readonly string[];
  /**
   * Where the command works. `node`: on a node, and on remote nodes with `--server`. `device`: only on the
   * device itself. `workstation`: anywhere.
   */
  readonly place: 'node' | 'device' | 'workstation';
  /**
   * When it changes nothing, and so may use a remembered site without its name: always, with these operations
   * ('' for none), or without these options. Default: never.
   */
  readonly onlyReads?: true | readonly string[] | { readonly without: readonly string[] };
  /** Started by systemd or by other programs, not by people. */
  readonly isInternal?: boolean;
  readonly run: (input: Input) => Promise<unknown> | unknown;
}

/**
 * `flags` is written as in the help: `-n, --lines <number>`. Flags without a value have no angle brackets.
 * `onlyFor` sets `operations`; without them, all operations take the option. `withRule` sets `rule`.
 */
export type Option = readonly [
  flags: string,
  meaning: string,
  usual?: string | number | undefined,
  operations?: readonly string[] | undefined,
  rule?: OptionRule | undefined,
];

/**
 * The conditions under which an option has an effect. A term is an option (`--user`), an argument from
 * `takes` (`FILE`), or the first arguments (`image add`). One term of a list is enough. A violation is a
 * usage error.
 */
export interface OptionRule {
  readonly needs?: readonly string[];
  readonly excludes?: readonly string[];
}

/** With a dash, the name would never be found, and the option would be ignored. */
type CamelCase<Name extends string> = Name extends `${string}-${string}` ? never : Name;

/** The arguments and options that the user typed, as text. */
export class Input {
  readonly args: readonly string[];
  readonly command: Pick<Command, 'name' | 'onlyReads'>;
  readonly #options: Readonly<Record<string, unknown>>;

  /** @param options by their names in camel case; options with a default always have a value */
  constructor(
    args: readonly string[],
    options: Readonly<Record<string, unknown>>,
    command: Input['command'] = { name: '' },
  ) {
    this.command = command;
    this.args = args;
    this.#options = options;
  }

  get isReading(): boolean {
    const { onlyReads = [] } = this.command;
    if (onlyReads === true) return true;
    if ('without' in onlyReads) return onlyReads.without.every((name) => this.text(name) === undefined);
    return onlyReads.includes(this.args[0] ?? '');
  }

  without<Name extends string>(name: CamelCase<Name>): Input {
    return new Input(this.args, { ...this.#options, [name]: undefined }, this.command);
  }

  flag<Name extends string>(name: CamelCase<Name>): boolean {
    return Boolean(this.#options[name]);
  }

  text<Name extends string>(name: CamelCase<Name>): string | undefined {
    const value = this.#options[name];
    return value === undefined ? undefined : String(value);
  }

  /** All values of an option that may be repeated. */
  texts<Name extends string>(name: CamelCase<Name>): readonly string[] {
    return [this.#options[name] ?? []].flat().map(String);
  }

  /** Like `count`, for an option without a default. */
  countIfGiven<Name extends string>(name: CamelCase<Name>, least: number): number | undefined {
    return this.#options[name] === undefined ? undefined : this.count<Name>(name, least);
  }

  /** Throws a usage error unless the value is a whole number of at least `least`. */
  count<Name extends string>(name: CamelCase<Name>, least: number): number {
    const value = this.#options[name];
    const number = Number(value);
    if (Number.isSafeInteger(number) && number >= least && value !== '') return number;
    const option = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    throw new CommandError(
      `${option} must be a whole number of at least ${least}, not "${String(value)}".`,
      2,
    );
  }
}
