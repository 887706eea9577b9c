/** Runs the operator's shell or command with further variables. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { CommandError } from '../words/command-error.ts';

/** Resolves with the exit code. @param command empty for a shell */
export async function runShell(command: readonly string[], variables: NodeJS.ProcessEnv): Promise<number> {
  const { SHELL, ComSpec } = process.env;
  const [program = SHELL || ComSpec || 'sh', ...words] = command;
  const child = spawn(program, words, { stdio: 'inherit', env: { ...process.env, ...variables } });
  // The terminal sends Ctrl-C to the child too.
  process.on('SIGINT', () => {});
  // An interactive shell ignores SIGTERM.
  for (const name of ['SIGTERM', 'SIGHUP'] as const)
    process.on(name, () => child.kill(command.length === 0 ? 'SIGHUP' : name));
  const [code] = await once(child, 'exit').catch(() => {
    throw new CommandError(`${program} cannot be started: check its name, and your PATH.`);
  });
  return code ?? 1;
}
