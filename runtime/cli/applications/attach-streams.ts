/** Connects this process's input and output with a program in a container (`v5.channel.k8s.io`). */
import { text } from 'node:stream/consumers';
import { WebSocket } from 'ws';
import {
  type ApiAccess,
  connectionOf,
  failureOf,
  requireSuccess,
} from '../../cluster/operator/api-request.ts';
import type { Status } from '../../kubernetes/api/schemas/generated/types/meta-v1.ts';
import { CommandError } from '../words/command-error.ts';

export interface StreamOptions {
  /** The path of `exec` or `attach`. */
  readonly path: string;
  readonly container: string;
  readonly hasTerminal: boolean;
  readonly command?: readonly string[];
  /** Sent before this process's input. */
  readonly firstInput?: string;
}

const channels = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4, close: 255 } as const;
/** The exit code of a program whose reader has gone, as after `| head`. */
export const brokenPipeCode = 141;
/** Routers forget silent connections. */
const pingMilliseconds = 20_000;

/** As in Docker Compose, a program gets a terminal unless its input or output is redirected. */
export function wantsTerminal(isAllowed: boolean): boolean {
  return isAllowed && process.stdin.isTTY === true && process.stdout.isTTY === true;
}

/** Resolves with the program's exit code, which `attach` always reports as 0. */
export async function attachStreams(api: ApiAccess, options: StreamOptions): Promise<number> {
  const { stdin, stdout, stderr } = process;
  const socket = await open(api, options);
  const send = (channel: number, bytes: Uint8Array | string, done?: () => void) =>
    socket.send(Buffer.concat([Buffer.of(channel), Buffer.from(bytes)]), done);
  const resize = () => send(channels.resize, JSON.stringify({ Width: stdout.columns, Height: stdout.rows }));
  const closed = Promise.withResolvers<void>();
  let result = '';
  let isReaderGone = false;
  socket.on('close', () => closed.resolve());
  for (const output of [stdout, stderr])
    output.once('error', () => {
      isReaderGone = true;
      socket.terminate();
    });
  socket.on('message', (message: Buffer) => {
    const [channel, bytes] = [message[0], message.subarray(1)];
    const output = channel === channels.stdout ? stdout : stderr;
    if (channel === channels.error) result += bytes;
    else if (!output.write(bytes) && !socket.isPaused) {
      socket.pause();
      output.once('drain', () => socket.resume());
    }
  });
  socket.resume();
  if (options.hasTerminal) {
    // The mode `io` also leaves the output as it is. Node's types lack it.
    stdin.setRawMode('io' as never);
    stdout.on('resize', resize);
    resize();
  }
  if (options.firstInput) send(channels.stdin, options.firstInput);
  stdin.on('data', (bytes: Buffer) => {
    stdin.pause();
    send(channels.stdin, bytes, () => socket.readyState === WebSocket.OPEN && stdin.resume());
  });
  stdin.on('end', () => send(channels.close, Buffer.of(channels.stdin)));
  const pings = setInterval(() => socket.ping(), pingMilliseconds);
  await closed.promise;
  clearInterval(pings);
  stdout.off('resize', resize);
  if (options.hasTerminal) stdin.setRawMode(false);
  stdin.destroy();
  return isReaderGone ? brokenPipeCode : exitCodeIn(result);
}

function open(api: ApiAccess, { path, container, hasTerminal, command = [] }: StreamOptions) {
  const query = new URLSearchParams([
    ...Object.entries({ container, stdin: 'true', stdout: 'true', [hasTerminal ? 'tty' : 'stderr']: 'true' }),
    ...command.map((word): [string, string] => ['command', word]),
  ]);
  const socket = new WebSocket(`wss://kubernetes${path}?${query}`, 'v5.channel.k8s.io', connectionOf(api));
  return new Promise<WebSocket>((resolve, reject) => {
    socket.on('error', (error) => reject(failureOf(api, error)));
    socket.on('unexpected-response', (_, answer) => {
      text(answer)
        .then((body) => requireSuccess({ status: answer.statusCode ?? 0, text: body }))
        .catch(reject);
    });
    socket.on('open', () => {
      socket.pause();
      resolve(socket);
    });
  });
}

/** Without a result, the output may be incomplete, so a script must not take it for a success. */
export function exitCodeIn(result: string): number {
  if (result === '') throw new CommandError('The connection was lost. The program may still run.');
  const { status, message, details } = JSON.parse(result) as Status;
  const code = details?.causes?.find(({ reason }) => reason === 'ExitCode')?.message;
  if (status === 'Success' || code !== undefined) return Number(code ?? 0);
  // The engine puts its own steps before the cause.
  throw new CommandError(`The program did not run: ${message?.replace(/^.*OCI runtime exec failed: /s, '')}`);
}
