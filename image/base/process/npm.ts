/**
 * Runs npm with the user's whole environment, because environment variables can set npm's registry, proxy and
 * certificates.
 */
import os from 'node:os';
import path from 'node:path';
import { type RunResult, run } from './run.ts';
import { findSudoUsersFile } from './sudo-user.ts';

/** @throws BuildError `missing-tool`, `command-failed` */
export function runNpm(
  words: readonly string[],
  options: { readonly cwd?: string } = {},
): Promise<RunResult> {
  const settings = findSudoUsersFile(process.env, '.npmrc');
  const ofUser = settings && {
    npm_config_userconfig: settings,
    npm_config_cache: path.join(os.homedir(), '.npm'),
  };
  return run('npm', [...words, '--loglevel=error'], { ...options, env: { ...ofUser, ...process.env } });
}
