#!/usr/bin/env node
import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
/**
 * The command line of a device. `cli/commands/` describes its commands. Large modules are loaded only for the
 * commands that need them, because `trivet status` must answer quickly on a small machine.
 */
import { cac } from 'cac';
import { messageOf } from './base/message-of.ts';
import { tolerateMissingReader } from './base/missing-reader.ts';
import { filterOutput } from './base/terminal-output.ts';
import { deviceCommands } from './cli/commands/device-commands.ts';
import { addCommands, setHelp } from './cli/words/add-commands.ts';
import { exitCodeOf, usageError } from './cli/words/command-error.ts';
import { completionCommand } from './cli/words/completion.ts';
import { parseWords } from './cli/words/parse-words.ts';
import { clearUsage, refuseUnknownOptions, unknownCommand, withUsualWords } from './cli/words/wrong-usage.ts';

const cli = cac('trivet');
const commands = [...deviceCommands, completionCommand(() => deviceCommands)];
// The parser reads the whole command line once for each command that it knows.
const named = commands.filter(({ name }) => name === process.argv[2]);
addCommands(cli, named.length > 0 ? named : commands);
cli.option('-v, --version', 'Print the versions; with --json as JSON');
setHelp(cli, 'Trivet: a highly available Kubernetes cluster without operations', commands);

async function main(): Promise<void> {
  parseWords(cli, withUsualWords(process.argv));
  if (cli.options.help) return;
  if (cli.options.version) {
    const { versionCommand } = await import('./cli/version.ts');
    versionCommand({ json: Boolean(cli.options.json) });
    return;
  }
  if (!cli.matchedCommand) {
    const name = cli.args[0];
    if (name !== undefined) throw usageError(unknownCommand(cli, name));
    refuseUnknownOptions(cli);
    cli.outputHelp();
    process.exitCode = 2;
    return;
  }
  await cli.runMatchedCommand();
}

/** Prints a one-line message and sets the exit code. */
function fail(error: unknown): void {
  const isUsage = error instanceof Error && error.name === 'CACError';
  process.stderr.write(`trivet: ${isUsage ? clearUsage(cli, error.message) : messageOf(error)}\n`);
  process.exitCode = exitCodeOf(error);
}

// Connections outside of `base/http/`, such as `--server NAME` and syslog, leave the choice of an address to
// Node. Its default gives up on each address before a slow link can answer.
setDefaultAutoSelectFamilyAttemptTimeout(2_500);
tolerateMissingReader();
filterOutput();
main().catch(fail);
