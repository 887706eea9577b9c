/**
 * Runs the program in its own namespaces. The networks and mounts that it creates are not visible outside.
 * They disappear when the program ends, even after a crash.
 */
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';

const insideVariable = 'TRIVET_FAULTS_INSIDE';

export function isInside(): boolean {
  return process.env[insideVariable] === '1';
}

/**
 * Returns the command prefix that creates the namespaces; null if this user has no permission to create them.
 */
export function sandboxWords(): readonly string[] | null {
  const plain = ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
  const mapped = [...plain, '--user', '--map-root-user'];
  const works = ([program = '', ...words]: readonly string[]): boolean =>
    spawnSync(program, [...words, 'true'], { stdio: 'ignore' }).status === 0;
  return [plain, mapped].find(works) ?? null;
}

/** Runs this program again inside the namespaces. Resolves with its exit code. */
export function runInside(words: readonly string[], programArguments: readonly string[]): Promise<number> {
  const [program = '', ...more] = words;
  // `unshare --fork` ignores both signals. Its death ends all processes in the namespaces.
  for (const signal of ['SIGTERM', 'SIGINT']) process.once(signal, () => child.kill('SIGKILL'));
  const child = spawn(program, [...more, process.execPath, ...programArguments], {
    stdio: 'inherit',
    env: { ...process.env, [insideVariable]: '1' },
  });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code) => resolve(code ?? 1));
  });
}

/** Mounts a file system in memory, which only this run sees. */
export function mountMemory(directory: string, mebibytes: number): void {
  mkdirSync(directory, { recursive: true });
  mount(['-t', 'tmpfs', '-o', `size=${mebibytes}m`, 'tmpfs', directory]);
}

/**
 * Mounts an empty file system over /run. The `ip` command writes the names of network namespaces there, and
 * this user may have no permission to write to the real /run.
 */
export function hideRun(): void {
  mountMemory('/run', 16);
}

/** Replaces the content of `file` for all processes of this run, by mounting the file `own` over it. */
export function putOver(file: string, content: string, own: string): void {
  writeFileSync(own, content);
  mount(['--bind', own, realpathSync(file)]);
}

export function unmount(directory: string): void {
  spawnSync('umount', ['--lazy', directory]);
}

function mount(words: readonly string[]): void {
  const run = spawnSync('mount', words, { encoding: 'utf8' });
  if (run.status !== 0) throw new Error(`mount ${words.join(' ')}: ${run.stderr}`);
}
