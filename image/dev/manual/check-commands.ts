/**
 * Checks the calls of `trivet` in a page with the real parser and the descriptions of the commands. A call in
 * a block must be complete. Inline code may leave out arguments and values, as in "use `trivet flash
 * --wifi`".
 */
import assert from 'node:assert/strict';
import { cac } from 'cac';
import { parse } from 'yaml';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { readAddonName, readChanges } from '../../../runtime/cli/addon-words.ts';
import { readValue } from '../../../runtime/cli/settings.ts';
import { addCommands } from '../../../runtime/cli/words/add-commands.ts';
import { type Command, Input, type Option } from '../../../runtime/cli/words/command.ts';
import { operationName, optionsFor } from '../../../runtime/cli/words/operations.ts';
import { parseWords, withForeignWords } from '../../../runtime/cli/words/parse-words.ts';
import { explainUnknown } from '../../../runtime/config/cluster-settings.ts';
import { recipeRegistriesSchema } from '../../../runtime/config/registries-schema.ts';
import { allCommands } from '../command-reference.ts';
import { findCalls } from './find-calls.ts';
import type { Code } from './read-code.ts';

const generalFlags = ['-h', '--help', '--version'];

/** Returns one sentence for each wrong call. */
export function checkCommands(code: readonly Code[]): string[] {
  return code.flatMap(({ location, language, text }) =>
    findCalls(text).flatMap((words) => {
      try {
        checkCall(words, language !== null);
        return [];
      } catch (error) {
        return [`${location}: trivet ${words.join(' ')}: ${messageOf(error)}`];
      }
    }),
  );
}

/** Returns the options that stand alone in inline code, and that no command has. */
export function findForeignOptions(code: readonly Code[]): string[] {
  const known = flagsOf(allCommands.flatMap(({ options }) => options));
  const spans = code.filter(({ language, text }) => language === null && text.startsWith('--'));
  const named = new Set(spans.flatMap(({ text }) => flagsIn(text.split(' '))));
  return [...named].filter((flag) => !known.includes(flag)).sort();
}

function checkCall(words: readonly string[], isComplete: boolean): void {
  const [name] = words;
  if (name === undefined || isPlaceholder(name) || generalFlags.includes(name)) return;
  const command = allCommands.find((one) => one.name === name);
  assert(command, `there is no command "${name}"`);
  const cli = cac('trivet').option('-h, --help', '');
  addCommands(cli, [{ ...command, run: () => {} }]);
  parseWords(cli, ['node', 'trivet', ...words]);
  const usage = findUsage(command, cli.args[0]);
  const options = usage === undefined ? command.options : optionsFor(command, operationName(usage));
  const known = flagsOf([...options, ...(command.internalOptions ?? [])]);
  const marked = withForeignWords(cli, words);
  const own = marked.includes('--') ? marked.slice(0, marked.indexOf('--')) : marked;
  for (const flag of flagsIn(own)) assert(known.includes(flag), `it has no option ${flag}`);
  if (cli.options.help) return;
  if (isComplete) cli.runMatchedCommand();
  checkArgumentCount(usage ?? command.takes ?? '', cli.args, isComplete);
  if (name === 'enable') checkAddonSettings(new Input(cli.args, cli.options));
  if (name === 'config') checkClusterSetting(cli.args);
}

/** Returns the usage of the subcommand, such as `show SITE`, if the call names one. */
function findUsage({ operations, internalOperations }: Command, word?: string): string | undefined {
  if (operations === undefined || word === undefined || isPlaceholder(word)) return undefined;
  const usages = Object.keys({ ...operations, ...internalOperations });
  const usage = usages.find((one) => operationName(one) === word);
  // A usage such as `SERVICE…` takes any word.
  if (usage === undefined && usages.some((one) => /^[A-Z]/.test(one))) return undefined;
  assert(usage !== undefined, `there is no subcommand "${word}"`);
  return usage;
}

function checkArgumentCount(usage: string, args: readonly string[], isComplete: boolean): void {
  const parameters = usage.split(' ').filter(Boolean);
  const least = isComplete ? parameters.filter((one) => !one.startsWith('[')).length : 0;
  const most = /…|\.{3}/.test(usage) ? Number.POSITIVE_INFINITY : parameters.length;
  assert(args.length >= least && args.length <= most, `its arguments are "${usage}"`);
}

function checkAddonSettings(input: Input): void {
  const [addon] = input.args;
  if (addon === undefined || isPlaceholder(addon)) return;
  for (const word of [...input.texts('set'), ...input.texts('unset')]) {
    const [key = '', value] = word.split(/=(.*)/s);
    if (isPlaceholder(key)) continue;
    // The value of `@FILE` is on the reader's computer.
    const hasValue = value !== undefined && !isPlaceholder(value) && !value.startsWith('@');
    readChanges(readAddonName(addon), hasValue ? [word] : [], hasValue ? [] : [key]);
  }
}

function checkClusterSetting([, key, value]: readonly string[]): void {
  if (key === undefined || isPlaceholder(key)) return;
  const unknown = explainUnknown(key);
  if (unknown !== null) throw new Error(unknown);
  if (value === undefined || isPlaceholder(value)) return;
  // `readValue` would open the files that `ca` names. The recipe's schema accepts their names.
  if (key === 'registries') recipeRegistriesSchema.parse(parse(value));
  else readValue(key, value);
}

/** Whether the reader or the shell replaces this word: `NAME`, `…` or `$(cat FILE)`. */
function isPlaceholder(word: string): boolean {
  return /^([A-Z][A-Z-]*|…|\$.*)$/.test(word);
}

function flagsOf(options: readonly Option[]): string[] {
  return [...generalFlags, ...options.flatMap(([flags]) => flagsIn(flags.split(' ')))];
}

function flagsIn(words: readonly string[]): string[] {
  return words.flatMap((word) => /^--?[a-zA-Z][\w-]*/.exec(word) ?? []);
}
