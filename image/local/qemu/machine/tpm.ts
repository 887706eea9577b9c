/**
 * A machine's TPM: a process of swtpm to which QEMU connects. Its state is kept in a directory and persists
 * while the machine is off.
 */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { startDaemon } from './programs.ts';

export type Tpm = Awaited<ReturnType<typeof startTpm>>;

/**
 * Starts a TPM, which never outlives this process. If `directory` is empty, the TPM is new. Rejects with
 * `MachineError` if swtpm does not start.
 * @param socket the path at which QEMU connects.
 */
export async function startTpm(directory: string, socket: string) {
  mkdirSync(directory, { recursive: true });
  rmSync(socket, { force: true });
  const words = [
    'socket',
    '--tpm2',
    '--tpmstate',
    `dir=${path.resolve(directory)}`,
    '--ctrl',
    `type=unixio,path=${socket}`,
  ];
  const stop = await startDaemon(
    ['swtpm', ...words],
    () => existsSync(socket),
    (errorOutput) => `swtpm did not start: ${errorOutput.trim() || 'it printed no error'}`,
  );
  return { socket, stop };
}
