/**
 * Runs Debian's containerd in a private host: an environment on this machine with its own processes, mounts,
 * network and cgroups (`private-host.ts`).
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Duplex } from 'node:stream';
import { setTimeout } from 'node:timers/promises';
import {
  killInside,
  type PrivateHost,
  startPrivateHost,
} from '../../../../base/private-host/private-host.ts';
import { openCriClient } from '../cri-client.ts';
import { nodeAddress, writeConfiguration } from './containerd-configuration.ts';

export interface Containerd {
  /** containerd's unix socket. */
  readonly socket: string;
  /** A directory that containerd sees under the same path, for logs and volumes. Closing removes it. */
  readonly directory: string;
  /** The private host of containerd, which can also run other programs. */
  readonly host: PrivateHost;
  /** Connects to a port of the private host, for example to containerd's stream server. */
  readonly connect: (port: string) => Duplex;
  /** Kills containerd, but not the pods. */
  readonly kill: () => Promise<void>;
  /** Starts containerd again, and resolves when it answers. */
  readonly start: () => Promise<void>;
  /** Ends everything, and removes all files. */
  readonly close: () => Promise<void>;
}

export interface ContainerdOptions {
  /** A directory with containerd and its runtimes in `usr/`. `image/dev/reference-tools.ts` creates it. */
  readonly root: string;
  /** The name of the pause image, whose container holds the namespaces of a pod. */
  readonly pauseImage: string;
}

const startMilliseconds = 60_000;
const pauseMilliseconds = 50;

export async function startContainerd({ root, pauseImage }: ContainerdOptions): Promise<Containerd> {
  const directory = mkdtempSync(path.join(tmpdir(), 'containerd-'));
  const host = await startPrivateHost(root, directory);
  const socket = path.join(directory, 'containerd.sock');
  const configuration = writeConfiguration({ directory, socket, pauseImage });
  const logFile = path.join(directory, 'containerd.log');
  let program: ChildProcess | null = null;
  const start = async (): Promise<void> => {
    const log = openSync(logFile, 'a');
    program = host.spawn('/usr/bin/containerd', ['--config', configuration], ['ignore', log, log]);
    closeSync(log);
    await untilAnswering(socket, program, logFile);
  };
  try {
    // The plugin of the pod network expects this address in the private host.
    await once(host.spawn('/bin/ip', ['address', 'add', `${nodeAddress}/32`, 'dev', 'lo']), 'close');
    await start();
  } catch (error) {
    await host.close();
    throw error;
  }
  return {
    socket,
    directory,
    host,
    connect(port) {
      const { stdin, stdout } = host.spawn('nc', ['127.0.0.1', port]);
      // Ignore errors, because the streams of `nc` may close in any order.
      return Duplex.from({ writable: stdin!, readable: stdout! } as never).on('error', () => {});
    },
    async kill() {
      if (program !== null) await killInside(program);
      program = null;
    },
    start,
    close: () => host.close(),
  };
}

async function untilAnswering(socket: string, program: ChildProcess, logFile: string): Promise<void> {
  const client = openCriClient(socket);
  const deadline = performance.now() + startMilliseconds;
  try {
    for (;;) {
      try {
        await client.status({});
        return;
      } catch (error) {
        if (program.exitCode !== null || performance.now() > deadline) {
          const lines = readFileSync(logFile, 'utf8').trim().split('\n').slice(-5);
          throw new Error(`containerd does not start:\n${lines.join('\n')}`, { cause: error });
        }
      }
      await setTimeout(pauseMilliseconds);
    }
  } finally {
    client.close();
  }
}
