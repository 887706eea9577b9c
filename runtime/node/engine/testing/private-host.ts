/**
 * Runs a private host on this machine: an environment with its own processes, mounts, network and cgroups
 * (`private-host.sh`). Everything in it is removed when `close` is called or when this process ends. Needs
 * root.
 */
import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

export interface PrivateHost {
  /** Starts a program in the host. Returns a helper process that ends when the program ends. */
  readonly spawn: (
    program: string,
    programArguments: readonly string[],
    stdio?: StdioOptions,
  ) => ChildProcess;
  /** The process ID of the host's first program, as this machine sees it. `nsenter` needs this ID. */
  readonly pid: number;
  /** Starts a program outside of the host, but with the host's network. `close` does not end this program. */
  readonly spawnInNetwork: (program: string, programArguments: readonly string[]) => ChildProcess;
  /** Ends all processes, and removes the directory. */
  readonly close: () => Promise<void>;
}

/** The search path for programs on this machine and in the host. */
const searchPath = '/usr/sbin:/usr/bin:/sbin:/bin';
const script = path.join(import.meta.dirname, 'private-host.sh');

/**
 * @param root a directory that contains `usr`. The host can read this `usr`, but not change it.
 * @param directory a directory that the host sees under the same path. `close` removes it.
 */
export async function startPrivateHost(root: string, directory: string): Promise<PrivateHost> {
  // The script gets a process group of its own. Otherwise, Ctrl+C in a terminal would end it before it has
  // cleaned up.
  const guard = spawn('sh', [script, 'start', root, directory], { detached: true });
  const errors = text(guard.stderr);
  const ended = once(guard, 'close');
  const [first] = await Promise.race([once(createInterface(guard.stdout), 'line'), ended]);
  if (typeof first !== 'string') {
    throw new Error(`a private host cannot be started on this machine: ${(await errors).trim()}`);
  }
  return {
    pid: Number(first),
    spawn: (program, programArguments, stdio = 'pipe') =>
      spawn('sh', [script, 'run', first, program, ...programArguments], { stdio, env: { PATH: searchPath } }),
    spawnInNetwork: (program, programArguments) =>
      spawn('nsenter', ['--target', first, '--net', program, ...programArguments], {
        stdio: ['pipe', 'pipe', 'inherit'],
      }),
    async close() {
      guard.stdin.end();
      await ended;
    },
  };
}

/** Runs a script with Busybox, `ip`, `nft` and `wg`. Returns its output. Rejects if it fails. */
export async function runScript(host: PrivateHost, lines: string): Promise<string> {
  // Busybox would prefer its own `ip`, which lacks many options.
  const child = host.spawn('/bin/sh', ['-c', `ip() { /usr/bin/ip "$@"; }\n${lines}`]);
  const output = Promise.all([text(child.stdout!), text(child.stderr!)]);
  const [status] = (await once(child, 'close')) as [number | null];
  const [out, errors] = await output;
  if (status !== 0) throw new Error(`${lines}: ${errors.trim() || `exit code ${status}`}`);
  return out.trim();
}

/** Kills the program that `spawn` started, as if it had crashed. */
export async function killInside(helper: ChildProcess): Promise<void> {
  const children = readFileSync(`/proc/${helper.pid}/task/${helper.pid}/children`, 'utf8');
  const ended = once(helper, 'close');
  process.kill(Number.parseInt(children, 10), 'SIGKILL');
  await ended;
}
