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
 * Returns a warning for each option that is ignored without harm. Throws a usage error for other violations.
 * @param typed the options by `keyOf`, without defaults
 */
export function checkOptions(
  command: Command,
  args: readonly string[],
  typed: Readonly<Record<string, unknown>>,
): readonly string[] {
  const operation = operationOf(command, args);
  // The command explains an unknown operation better.
  if (operation === null) return [];
  const has = (term: string): boolean => {
    if (term.startsWith('--no-')) return typed[keyOf(term)] === false;
    if (term.startsWith('--')) return (typed[keyOf(term)] ?? false) !== false;
    if (/^[A-Z]/.test(term)) return args[argumentNames(command).indexOf(term)] !== undefined;
    return term.split(' ').every((word, index) => args[index] === word);
  };
  const usage = `trivet ${command.name} ${operation}`.trimEnd();
  const refuse = (text: string) => usageError(`${text}. See: ${usage} --help`);
  const all = Map.groupBy([...command.options, ...(command.internalOptions ?? [])], flagOf);
  return [...all]
    .filter(([flag]) => has(flag))
    .flatMap(([flag, meanings]) => {
      const option = meanings.find(([, , , operations]) => operations?.includes(operation) ?? true);
      const { needs, excludes, ignoredWith, ignoredWithout, isIgnoredElsewhere } =
        (option ?? meanings[0]!)[4] ?? {};
      const owners = meanings.flatMap(([, , , operations = []]) =>
        operations.map((one) => `${command.name} ${one}`.trimEnd()),
      );
      if (!option && !isIgnoredElsewhere)
        throw refuse(`${usage} does not take ${flag}, which is only for ${anyOf(owners)}`);
      const rival = excludes?.find(has);
      if (rival) throw refuse(`${flag} cannot be combined with ${anyOf([rival])}: leave one out`);
      if (!option) return `${flag} has no effect, because it is only for ${anyOf(owners)}.`;
      if (needs && !needs.some(has)) throw refuse(`${flag} needs ${anyOf(needs)}`);
      if (ignoredWithout && !ignoredWithout.some(has))
        return `${flag} has no effect without ${anyOf(ignoredWithout)}.`;
      const stronger = ignoredWith?.find(has);
      return stronger ? `${flag} has no effect with ${anyOf([stronger])}.` : [];
    });
}

/** Returns the remarks for the help. */
export function describeRule({
  needs,
  ignoredWithout,
  excludes = [],
  ignoredWith = [],
}: OptionRule = {}): string[] {
  const others = [...excludes, ...ignoredWith];
  return [
    ...[needs, ignoredWithout].flatMap((terms) => (terms ? `needs ${anyOf(terms)}` : [])),
    ...(others.length > 0 ? [`not with ${anyOf(others)}`] : []),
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
