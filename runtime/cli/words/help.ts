/** Formats the help of the program and of each command. */
import type { Command, Option } from './command.ts';

/** Commands under a common title. */
export interface CommandGroup {
  readonly title: string;
  readonly commands: readonly Command[];
}

const widestLine = 110;
/** If the first column is wider than this, the row continues on the next line. */
const widestFirstColumn = 30;

/** Lists the commands that people use. */
export function formatProgramHelp(about: string, groups: readonly CommandGroup[]): string {
  const sections = groups.map(({ title, commands }) => {
    const rows = commands
      .filter(({ isInternal }) => isInternal !== true)
      .map(({ name, summary }) => [name, summary] as const);
    return `${title}:\n${formatRows(rows)}`;
  });
  return [
    about,
    ...sections,
    'Options and examples of a command: trivet COMMAND --help\nVersion of this program: trivet --version',
  ].join('\n\n');
}

export function formatCommandHelp(command: Command): string {
  const { summary, details, options, examples } = command;
  const sections = [
    `${summary}.`,
    ...(details === undefined ? [] : [wrap(details, 0)]),
    `Usage:\n${formatRows(usagesOf(command))}`,
    `Options:\n${formatRows([...options.map(describeOption), ['-h, --help', 'Show this help'] as const])}`,
    ...Object.entries(command.settings ?? {}).map(([operation, settings]) => {
      const rows = Object.entries(settings).map(([key, one]) =>
        describeOption([key, one.meaning, String(one.default) || undefined]),
      );
      return `Settings of ${operation}:\n${formatRows(rows)}`;
    }),
    ...(examples.length === 0 ? [] : [`Examples:\n${examples.map((example) => `  ${example}`).join('\n')}`]),
  ];
  return sections.join('\n\n');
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

export function describeOption([flags, meaning, usual]: Option): readonly [string, string] {
  return [flags, usual === undefined ? meaning : `${meaning} (default: ${usual})`];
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
