/**
 * Runs a private host on this machine: an environment with its own processes, mounts, network and cgroups
 * (`private-host.sh`). Everything in it is removed when `close` is called or when this process ends. Needs
 * root.
 */
import { type ChildProcess, execFile, type StdioOptions, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';

export interface PrivateHost {
  /** Starts a program in the host. Returns a helper process that ends when the program ends. */
  readonly spawn: (
    program: string,
    programArguments: readonly string[],
    stdio?: StdioOptions,
    environment?: Readonly<Record<string, string>>,
  ) => ChildProcess;
  /** The process ID of the host's first program, as this machine sees it. `nsenter` needs this ID. */
  readonly pid: number;
  /** Starts a program outside of the host, but with the host's network. `close` does not end this program. */
  readonly spawnInNetwork: (
    program: string,
    programArguments: readonly string[],
    stdio?: StdioOptions,
  ) => ChildProcess;
  /** Ends all processes, and removes the directory. */
  readonly close: () => Promise<void>;
}

/** The search path for programs on this machine and in the host. */
const searchPath = '/usr/sbin:/usr/bin:/sbin:/bin';
const script = path.join(import.meta.dirname, 'private-host.sh');

/**
 * @param root a directory that contains `usr`. The host can read this `usr`, but not change it.
 * @param directory a directory whose name is unique on this machine. `close` removes it.
 * @param disk a directory that the host has as `/var`, and that `close` keeps. Without it, the host sees
 * `directory` under the same path.
 */
export async function startPrivateHost(root: string, directory: string, disk = ''): Promise<PrivateHost> {
  enableControllers();
  // The script gets a process group of its own. Otherwise, Ctrl+C in a terminal would end it before it has
  // cleaned up.
  const guard = spawn('sh', [script, 'start', root, directory, disk], {
    detached: true,
    env: { PATH: searchPath },
  });
  guard.stdin.on('error', () => {});
  const errors = text(guard.stderr);
  const ended = once(guard, 'close');
  const lines = createInterface(guard.stdout);
  const [first] = await Promise.race([once(lines, 'line'), once(lines, 'close')]);
  if (typeof first !== 'string') {
    guard.stdin.end();
    throw new Error(`a private host cannot be started on this machine: ${(await errors).trim()}`);
  }
  return {
    pid: Number(first),
    spawn: (program, programArguments, stdio = 'pipe', environment = {}) =>
      spawn('sh', [script, 'run', first, program, ...programArguments], {
        stdio,
        env: { ...environment, PATH: searchPath },
      }),
    spawnInNetwork: (program, programArguments, stdio = ['pipe', 'pipe', 'inherit']) =>
      spawn('nsenter', ['--target', first, '--net', program, ...programArguments], { stdio }),
    async close() {
      guard.stdin.end();
      await ended;
    },
  };
}

/** Removes the processes, cgroups and directory of a host that was not closed. */
export async function removePrivateHost(directory: string): Promise<void> {
  await promisify(execFile)('sh', [script, 'remove', directory], { env: { PATH: searchPath } });
}

/** Whether this process has the rights that a private host needs. */
export function canStartPrivateHosts(): boolean {
  return spawnSync('unshare', ['--mount', '--pid', '--net', '--cgroup', '--fork', 'true']).status === 0;
}

/**
 * Makes the controllers that pods need available below the root of cgroups v2, as container engines do.
 * systemd enables only those that its own units use.
 * @returns the controllers that the kernel refuses
 */
export function enableControllers(): readonly string[] {
  const file = '/sys/fs/cgroup/cgroup.subtree_control';
  if (!existsSync(file)) return [];
  return ['memory', 'pids', 'cpu'].filter((name) => {
    try {
      writeFileSync(file, `+${name}`);
      return false;
    } catch {
      return true;
    }
  });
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

/** Kills the program that `spawn` started, by default as if it had crashed. */
export async function killInside(helper: ChildProcess, signal = 'SIGKILL'): Promise<void> {
  const ended = once(helper, 'close');
  // Just after `spawn`, the helper has not started the program yet.
  while (helper.exitCode === null && helper.signalCode === null) {
    const children = readFileSync(`/proc/${helper.pid}/task/${helper.pid}/children`, 'utf8');
    if (children !== '') {
      process.kill(Number.parseInt(children, 10), signal);
      break;
    }
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  await ended;
}
