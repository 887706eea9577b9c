/** Checks a command line against the operations and rules that its options declare. Pure. */
import type { Command, Option, OptionRule } from './command.ts';
import { usageError } from './command-error.ts';
import { flagOf, operationName } from './operations.ts';

export function withRule([flags, meaning, usual, operations, before]: Option, rule: OptionRule): Option {
  return [flags, meaning, usual, operations, { ...before, ...rule }];
}

/** The parser's name for an option: `apiPort` for `--api-port`, and `restart` for `--no-restart`. */
export function keyOf(flag: string): string {
  return flag.replace(/^--(no-)?/, '').replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}

/**
 * Throws a usage error for an option that would have no effect.
 * @param typed the options by `keyOf`, without defaults
 */
export function checkOptions(
  command: Command,
  args: readonly string[],
  typed: Readonly<Record<string, unknown>>,
): void {
  const operation = operationOf(command, args);
  // The command explains an unknown operation better.
  if (operation === null) return;
  const has = (term: string): boolean => {
    if (term.startsWith('--no-')) return typed[keyOf(term)] === false;
    if (term.startsWith('--')) return (typed[keyOf(term)] ?? false) !== false;
    if (/^[A-Z]/.test(term)) return args[argumentNames(command).indexOf(term)] !== undefined;
    return term.split(' ').every((word, index) => args[index] === word);
  };
  const usage = `trivet ${command.name} ${operation}`.trimEnd();
  const refuse = (text: string) => usageError(`${text}. See: ${usage} --help`);
  const all = Map.groupBy([...command.options, ...(command.internalOptions ?? [])], flagOf);
  for (const [flag, meanings] of all) {
    if (!has(flag)) continue;
    const option = meanings.find(([, , , operations]) => operations?.includes(operation) ?? true);
    if (!option) {
      const owners = meanings.flatMap(([, , , operations = []]) =>
        operations.map((one) => `${command.name} ${one}`.trimEnd()),
      );
      throw refuse(`${usage} does not take ${flag}, which is only for ${anyOf(owners)}`);
    }
    const { needs, excludes } = option[4] ?? {};
    const rival = excludes?.find(has);
    if (rival) throw refuse(`${flag} cannot be combined with ${anyOf([rival])}: leave one out`);
    if (needs && !needs.some(has)) throw refuse(`${flag} needs ${anyOf(needs)}`);
  }
}

/** Returns the remarks for the help. */
export function describeRule({ needs, excludes = [] }: OptionRule = {}): string[] {
  return [
    ...(needs ? [`needs ${anyOf(needs)}`] : []),
    ...(excludes.length > 0 ? [`not with ${anyOf(excludes)}`] : []),
  ];
}

/** Returns null for an unknown operation. If the command needs none, a word such as `list` counts as none. */
function operationOf(
  { operations, internalOperations }: Command,
  [word = '']: readonly string[],
): string | null {
  if (operations === undefined || word === '') return '';
  const known = Object.keys({ ...operations, ...internalOperations }).map(operationName);
  if (known.includes(word)) return word;
  return known.includes('') ? '' : null;
}

function argumentNames({ takes = '' }: Command): readonly string[] {
  return takes.toUpperCase().match(/[\w-]+/g) ?? [];
}

function anyOf(terms: readonly string[]): string {
  const shown = terms.map((term) => (/^[a-z]/.test(term) ? `"${term}"` : term));
  return [shown.slice(0, -1).join(', '), shown.at(-1)].filter(Boolean).join(' or ');
}
