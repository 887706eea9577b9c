/** `trivet licenses`: lists the components of the executable with their licences, and prints the texts. */
import { getAsset } from 'node:sea';
import { textOfLines } from '../base/terminal-output.ts';
import { linkage } from '../base/version.ts';
import { decodeNotices, type Notice, type Notices, noticesFile } from '../machine/licenses/notices.ts';
import { alignColumns } from './align-columns.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

/**
 * With a name, prints the licence texts of that component. With `--all`, prints the texts of all components.
 * Otherwise prints the table of components.
 */
export function licensesCommand(input: Input): void {
  const options = { all: input.flag('all'), json: input.flag('json') };
  process.stdout.write(formatLicenses(readNotices(), input.args[0], options));
}

/**
 * Returns the output of the command.
 * @throws CommandError if the executable has no component of that name
 */
export function formatLicenses(
  notices: Notices,
  name: string | undefined,
  { all, json }: { readonly all: boolean; readonly json: boolean },
): string {
  const chosen = name === undefined ? notices.components : findComponents(notices, name);
  const withText = all || name !== undefined;
  if (json) {
    const records = chosen.map(({ start, end, ...component }) =>
      withText ? { ...component, text: notices.text.slice(start, end) } : component,
    );
    return `${JSON.stringify(records, null, 2)}\n`;
  }
  if (all) return notices.text;
  return name === undefined
    ? formatTable(chosen)
    : chosen.map(({ start, end }) => notices.text.slice(start, end)).join('\n');
}

function readNotices(): Notices {
  if (linkage !== 'static') {
    throw new CommandError(
      'The licences are collected when the executable is built. Run "trivet binary", and then the executable with "licenses".',
    );
  }
  return decodeNotices(new Uint8Array(getAsset(noticesFile)));
}

function findComponents({ components }: Notices, name: string): readonly Notice[] {
  const found = components.filter((component) => component.name.toLowerCase() === name.toLowerCase());
  if (found.length > 0) return found;
  throw new CommandError(
    `There is nothing called "${name}" in this executable. "trivet licenses" lists all components.`,
  );
}

function formatTable(components: readonly Notice[]): string {
  const rows = [
    ['NAME', 'VERSION', 'LICENCE', 'FROM'],
    ...components.map(({ name, version, license, source }) => [name, version, license, source]),
  ];
  return textOfLines(alignColumns(rows));
}
