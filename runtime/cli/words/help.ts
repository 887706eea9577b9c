/** Formats the help of the program, of each command and of each subcommand. */

import type { Command, Option } from './command.ts';
import { byGroup } from './groups.ts';
import { optionsFor, type Subcommand, subcommandsOf } from './operations.ts';
import { describeRule } from './option-rules.ts';

const widestLine = 110;
/** If the first column is wider than this, the row continues on the next line. */
const widestFirstColumn = 30;
/** A command shows only its first examples if its subcommands show the others. */
const maxOverviewExamples = 4;

const programFooter = `Commands find a cluster on this computer. For a site, add --server ADDRESS or --cluster NAME.
Options and examples of a command: trivet COMMAND --help
Version of this program: trivet --version
Manual: docs/README.md in Trivet's package or sources`;

/** Lists the commands that people use. */
export function formatProgramHelp(about: string, commands: readonly Command[]): string {
  const sections = byGroup(commands).map(([title, members]) =>
    section(
      title,
      members.map(({ name, summary }) => [name, summary]),
    ),
  );
  return paragraphs(about, ...sections, programFooter);
}

/** @param operation the word after the command. If it names a subcommand, the help is that one's. */
export function formatCommandHelp(command: Command, operation?: string): string {
  const { name, summary, details = '', examples, takes = '' } = command;
  const subcommands = subcommandsOf(command);
  const named = subcommands.find((one) => one.name === operation);
  if (named !== undefined) return formatSubcommandHelp(command, named);
  const isOverview = subcommands.length > 0;
  const placeholder = /\w+/.exec(takes)?.[0].toUpperCase();
  const further = command.settings ? 'Settings' : 'Options';
  return paragraphs(
    `${summary}.`,
    wrap(details, 0),
    ...formatUsages(command),
    formatOptions(optionsFor(command, '')),
    formatExamples(isOverview ? examples.slice(0, maxOverviewExamples) : examples),
    isOverview ? `${further} and examples of each: trivet ${name} ${placeholder} --help` : '',
  );
}

function formatSubcommandHelp(command: Command, subcommand: Subcommand): string {
  const { name, usage, summary, options, examples } = subcommand;
  const settings = Object.entries(command.settings?.[name] ?? {}).map(([key, one]) =>
    describeOption([key, one.meaning, String(one.default) || undefined]),
  );
  return paragraphs(
    wrap(`${summary}.`, 0),
    wrap(command.details ?? '', 0),
    section('Usage', [[`trivet ${usage}`, '']]),
    section('Settings, for --set KEY=VALUE', settings),
    formatOptions(options),
    formatExamples(examples),
  );
}

function formatUsages(command: Command): string[] {
  const { name, operations = {}, operationGroups } = command;
  if (operationGroups === undefined) return [section('Usage', usagesOf(command))];
  return Object.entries(operationGroups).map(([title, usages]) =>
    section(
      title,
      usages.map((usage) => [`trivet ${name} ${usage}`, operations[usage]!]),
    ),
  );
}

function formatOptions(options: readonly Option[]): string {
  return section('Options', [...options.map(describeOption), ['-h, --help', 'Show this help']]);
}

function formatExamples(examples: readonly string[]): string {
  return section(
    'Examples',
    examples.map((example) => [example, '']),
  );
}

function section(title: string, rows: readonly (readonly [string, string])[]): string {
  return rows.length === 0 ? '' : `${title}:\n${formatRows(rows)}`;
}

function paragraphs(...texts: readonly string[]): string {
  return texts.filter(Boolean).join('\n\n');
}

/** Returns one row for each operation, or one for the whole command. */
export function usagesOf({ name, takes, operations }: Command): readonly (readonly [string, string])[] {
  if (operations === undefined)
    return [[`trivet ${name}${takes === undefined ? '' : ` ${argumentsOf(takes)}`}`, '']];
  return Object.entries(operations).map(([words, meaning]) => [`trivet ${name} ${words}`.trimEnd(), meaning]);
}

/** Changes `<file> [...words]` into `FILE [WORDS…]`. */
function argumentsOf(takes: string): string {
  return takes.replace(/([<[])(\.\.\.)?([\w-]+)[\]>]/g, (_, bracket: string, dots: string, word: string) => {
    const text = `${word.toUpperCase()}${dots === undefined ? '' : '…'}`;
    return bracket === '[' ? `[${text}]` : text;
  });
}

export function describeOption([flags, meaning, usual, , rule]: Option): readonly [string, string] {
  const remarks = [...describeRule(rule), ...(usual === undefined ? [] : [`default: ${usual}`])].join('; ');
  if (remarks === '') return [flags, meaning];
  return [
    flags,
    /\(default: .*\)$/.test(meaning) ? `${meaning.slice(0, -1)}; ${remarks})` : `${meaning} (${remarks})`,
  ];
}

function formatRows(rows: readonly (readonly [string, string])[]): string {
  const widths = rows.map(([first]) => first.length).filter((width) => width <= widestFirstColumn);
  const width = Math.max(0, ...widths);
  return rows
    .map(([first, second]) => {
      if (second === '') return `  ${first}`;
      const indent = width + 4;
      const text = wrap(second, indent);
      const isLong = first.length > width;
      return isLong ? `  ${first}\n${' '.repeat(indent)}${text}` : `  ${first.padEnd(width)}  ${text}`;
    })
    .join('\n');
}

/** Breaks the text into lines, and indents all but the first one. */
function wrap(text: string, indent: number): string {
  const lines: string[] = [''];
  for (const word of text.split(' ')) {
    const line = lines[lines.length - 1] ?? '';
    if (line !== '' && indent + line.length + 1 + word.length > widestLine) lines.push(word);
    else lines[lines.length - 1] = line === '' ? word : `${line} ${word}`;
  }
  return lines.join(`\n${' '.repeat(indent)}`);
}
