/** Runs Debian's kubectl outside of the machines, as an operator would. */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { copyFileSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import type { Readable } from 'node:stream';
import type { Forward } from '../image/local/qemu/lab/gateway.ts';
import { operatorKeyFile, personalDirectory } from '../runtime/cluster/operator/key-directories.ts';
import { kubectlCommand } from '../runtime/testing/commands.ts';
import { referenceProgram } from '../runtime/testing/reference-program.ts';
import { trivet } from './trivet-command.ts';

/** @returns kubectl's output. Rejects with its error output. */
export async function kubectl(kubeconfig: string, words: readonly string[]): Promise<string> {
  return kubectlCommand(kubeconfig, process.env).output(words);
}

/** Starts kubectl. The caller must end it. */
export function startKubectl(
  kubeconfig: string,
  words: readonly string[],
): ChildProcessByStdio<null, Readable, null> {
  const env = { ...process.env, KUBECONFIG: kubeconfig };
  return spawn(referenceProgram('kubectl'), [...words], { env, stdio: ['ignore', 'pipe', 'ignore'] });
}

/**
 * Copies the operator's key into a new directory below `directory`, for clusters that exist only during a
 * test. `trivet` stores its records of a cluster beside the key, under the cluster's name. Without a copy,
 * `trivet` would mistake the cluster of the next test for the cluster of this test, because both have the
 * same name.
 *
 * @returns the new directory, as a value for the option `--keys`.
 */
export function copyOperatorKey(directory: string): string {
  const keys = path.join(directory, 'operator');
  mkdirSync(keys, { recursive: true, mode: 0o700 });
  copyFileSync(path.join(personalDirectory(), operatorKeyFile), path.join(keys, operatorKeyFile));
  return keys;
}

type Ports = Pick<Forward, 'peerPort' | 'apiPort'>;

/** The arguments of the command that writes a kubeconfig for the API of a machine. */
export function kubeconfigWords({ peerPort, apiPort }: Ports, file: string, keys: string): readonly string[] {
  const server = ['--server', `127.0.0.1:${peerPort}`, '--api-port', String(apiPort)];
  return ['kubeconfig', ...server, '--keys', keys, '--out', file];
}

/** Writes a kubeconfig for the API of a machine. Rejects while the machine does not answer. */
export async function writeKubeconfig(forward: Ports, file: string, keys: string): Promise<string> {
  await trivet([...kubeconfigWords(forward, file, keys), '--force']);
  return file;
}
