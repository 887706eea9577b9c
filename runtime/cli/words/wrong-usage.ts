/** Says what is wrong with a command line, and what the user may have meant. */
import type { CAC } from 'cac';
import { nearestWord } from '../../config/did-you-mean.ts';
import { CommandError } from './command-error.ts';

/** @param more further command names to suggest; another program runs these commands */
export function unknownCommand(cli: CAC, name: string, more: readonly string[] = []): string {
  const known = [...cli.commands.map((command) => command.name), ...more].filter((one) => one !== '');
  return `There is no command "${name}".${meant(nearestWord(name, known))} See: trivet --help`;
}

/** Rewrites a message of the parser, which uses its own names for options and arguments. */
export function clearUsage(cli: CAC, message: string): string {
  const command = cli.matchedCommand;
  if (command === undefined) return message;
  const help = `See: trivet ${command.name} --help`;
  if (message.startsWith('missing required args')) {
    const missing =
      command.args.filter(({ required }) => required)[cli.args.length]?.value ?? 'more arguments';
    return `trivet ${command.name} needs ${missing.toUpperCase()}. ${help}`;
  }
  const [, surplus] = /^Unused args: (.*)$/s.exec(message) ?? [];
  const endings = cli.args.slice(0, 2).map((word) => /\.(raw|zst|iso|update)$/.exec(word)?.[0]);
  if (surplus !== undefined && endings[0] !== undefined && endings[0] === endings[1])
    return `trivet ${command.name} takes one image, but got: ${cli.args.join(', ')}. If a pattern with * matches several versions, name one of them.`;
  if (surplus !== undefined)
    return `trivet ${command.name} has too many arguments: ${surplus.replaceAll('`', '"')}. ${help}`;
  const [, option] = /^Unknown option `(.*)`$/s.exec(message) ?? [];
  if (option === undefined) return message;
  // The parser has changed --some-name into --someName.
  const typed = kebab(option);
  const known = [...command.options, ...cli.globalCommand.options].flatMap(({ names }) =>
    names.filter((name) => name.length > 1).map((name) => `--${kebab(name)}`),
  );
  return `Unknown option \`${typed}\`.${meant(nearestWord(typed, known))} ${help}`;
}

/** Throws a usage error for an unknown option on a command line without a command. */
export function refuseUnknownOptions(cli: CAC): void {
  const [unknown] = Object.keys(cli.options).filter(
    (name) => name !== '--' && !cli.globalCommand.options.some(({ names }) => names.includes(name)),
  );
  if (unknown !== undefined)
    throw new CommandError(`Unknown option \`--${kebab(unknown)}\`. See: trivet --help`, 2);
}

/** Accepts `trivet help COMMAND` and `trivet version`, as other tools do. `argv` is like `process.argv`. */
export function withUsualWords(argv: readonly string[]): readonly string[] {
  const [node = '', program = '', first, ...rest] = argv;
  if (first === 'help') return [node, program, ...rest, '--help'];
  if (first === 'version' || first === '-V') return [node, program, '--version', ...rest];
  return argv;
}

function kebab(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

function meant(word: string | undefined): string {
  return word === undefined ? '' : ` Did you mean ${word}?`;
}
