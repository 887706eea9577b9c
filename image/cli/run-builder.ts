/**
 * Runs a command of the builder, which `builder-commands.ts` describes, or prints the help of all commands.
 */

import { enableCompileCache } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { cac } from 'cac';
import { messageOf } from '../../runtime/base/message-of.ts';
import { tolerateMissingReader } from '../../runtime/base/missing-reader.ts';
import { filterOutput } from '../../runtime/base/terminal-output.ts';
import { deviceCommands } from '../../runtime/cli/commands/device-commands.ts';
import { addCommands, setHelp } from '../../runtime/cli/words/add-commands.ts';
import { exitCodeOf } from '../../runtime/cli/words/command-error.ts';
import { completionCommand } from '../../runtime/cli/words/completion.ts';
import { parseWords } from '../../runtime/cli/words/parse-words.ts';
import {
  clearUsage,
  refuseUnknownOptions,
  unknownCommand,
  withUsualWords,
} from '../../runtime/cli/words/wrong-usage.ts';
import { BuildError } from '../base/build-error.ts';
import { cached, cacheKey, openCache } from '../base/cache/cache.ts';
import { explainCacheFailure } from '../base/cache/explain-failure.ts';
import { checkout } from '../base/checkout.ts';
import { builderCommands } from './builder-commands.ts';
import { needsExecutable } from './device.ts';
import { refusalOn } from './linux-only.ts';
import { localClusterCommands } from './local-cluster-commands.ts';

const cli = cac('trivet');
const completion = completionCommand(() => [...localClusterCommands, ...builderCommands, ...deviceCommands]);
addCommands(cli, [...localClusterCommands, ...builderCommands, completion]);
cli.option('-v, --version', 'Print version, commit and components of the program; with --json as JSON');
const introduction = `Trivet: from a recipe to a highly available Kubernetes cluster

First steps, in a folder with or without a Compose file:
  trivet recipe new shop    Write the recipe shop.yaml
  sudo trivet up shop.yaml  Run it on this computer
  trivet build shop.yaml    Build the system image for real machines`;
setHelp(cli, introduction, [...localClusterCommands, ...builderCommands, ...deviceCommands, completion]);

async function main(): Promise<void> {
  const argv = withUsualWords(process.argv);
  const refusal = refusalOn(process.platform, argv.slice(2));
  if (refusal !== null) throw new BuildError('missing-tool', refusal);
  if (needsExecutable(argv.slice(2))) {
    const { runExecutable } = await import('./run-executable.ts');
    process.exitCode = await runExecutable(argv.slice(2));
    return;
  }
  if (process.platform === 'win32' && argv.includes('-'))
    throw new BuildError(
      'usage',
      'On Windows, this command cannot read standard input: name a file in place of "-".',
    );
  // A single hyphen stands for standard input.
  parseWords(
    cli,
    argv.map((word) => (word === '-' ? '/dev/stdin' : word)),
  );
  if (cli.options.help) return;
  if (!cli.matchedCommand) {
    const name = cli.args[0];
    if (name !== undefined) {
      const others = deviceCommands.map((command) => command.name);
      throw new BuildError('usage', unknownCommand(cli, name, others));
    }
    refuseUnknownOptions(cli);
    cli.outputHelp();
    process.exitCode = 2;
    return;
  }
  // The parser accepts the program's own option after every command. `fleet` refuses it with advice.
  if (cli.options.version && cli.matchedCommand.name !== 'fleet')
    process.stderr.write('trivet: warning: --version and -v have no effect after a command.\n');
  // Otherwise V8 collects the whole heap after each 64 MiB of buffers, and commands go through gigabytes.
  setFlagsFromString('--external-memory-accounted-in-global-limit');
  await keepCompiledCode();
  await cli.runMatchedCommand();
}

/** Commands load their code only now. Without a usable cache, they just start more slowly. */
async function keepCompiledCode(): Promise<void> {
  const key = cacheKey([process.version, checkout]);
  await cached(openCache(), 'compiled', key, async () => {}).then(enableCompileCache, () => {});
}

function fail(error: unknown): void {
  const isUsage = error instanceof Error && error.name === 'CACError';
  const message = isUsage
    ? clearUsage(cli, error.message)
    : (explainCacheFailure(openCache(), error) ?? messageOf(error));
  process.stderr.write(`trivet: ${message}\n`);
  process.exitCode = error instanceof BuildError ? error.exitCode : exitCodeOf(error);
}

tolerateMissingReader();
filterOutput();
main().catch(fail);
