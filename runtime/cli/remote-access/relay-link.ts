/**
 * The operator's own login at the relay. Their `ssh` forwards a local port to each listener of one site, with
 * their configuration, keys and known hosts. It is started again when it ends.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';

import { pause, realClock } from '../../base/clock.ts';
import { openLoopbackPort } from '../../base/loopback-port.ts';
import { type Endpoint, formatEndpoint } from '../../peers/endpoint.ts';
import { listens } from '../listens.ts';
import { CommandError } from '../words/command-error.ts';

export interface LinkOptions {
  /** A destination of ssh. */
  readonly via: string;
  readonly listeners: readonly Endpoint[];
  readonly signal: AbortSignal;
  readonly say: (text: string) => void;
}

const retryMilliseconds = 5_000;
const sshOptions = [
  'ExitOnForwardFailure=yes',
  'ControlPath=none',
  'ServerAliveInterval=10',
  'ServerAliveCountMax=3',
  // Otherwise, ssh reports each listener that no machine has taken.
  'LogLevel=ERROR',
].flatMap((option) => ['-o', option]);

/** Resolves with the local ports after the first login. Rejects with `CommandError` if that fails. */
export async function openRelayLink(options: LinkOptions): Promise<readonly number[]> {
  const ports = await findFreePorts(options.listeners.length);
  const { ended, isUp } = await logIn(options, ports, []);
  if (!isUp)
    throw new CommandError(
      `ssh cannot log in at ${options.via}: ${await ended}\n--via must name your own account on the relay, as USER@HOST or ssh://USER@HOST:PORT.`,
    );
  void stayLoggedIn(options, ports, ended);
  return ports;
}

async function stayLoggedIn(options: LinkOptions, ports: readonly number[], first: Promise<string>) {
  const { signal, say } = options;
  let [ended, said] = [first, ''];
  for (;;) {
    const reason = await ended;
    await pause(realClock, retryMilliseconds, signal);
    if (signal.aborted) return;
    if (reason !== said) say(`no connection to the relay, trying again: ${reason}`);
    // The terminal belongs to the operator's shell by now, so ssh must not ask for a password.
    const next = await logIn(options, ports, ['-o', 'BatchMode=yes']);
    [ended, said] = [next.ended, next.isUp ? '' : reason];
  }
}

/** `ended` resolves with the reason. */
async function logIn({ via, listeners, signal }: LinkOptions, ports: readonly number[], more: string[]) {
  const forwards = listeners.flatMap((to, index) => [
    '-L',
    `127.0.0.1:${ports[index]}:${formatEndpoint(to)}`,
  ]);
  const words = ['-N', '-a', '-x', ...sshOptions, ...more, ...forwards, '--', via];
  const ssh = spawn('ssh', words, { stdio: ['ignore', 'ignore', 'pipe'], signal });
  let [errors, hasEnded] = ['', false];
  ssh.stderr.setEncoding('utf8').on('data', (text: string) => (errors = (errors + text).slice(-2_000)));
  const ended = once(ssh, 'close')
    .then(
      () => errors.trim().split('\n').at(-1) || 'ssh has ended',
      () => 'the program ssh cannot be started. Install OpenSSH’s client.',
    )
    .finally(() => (hasEnded = true));
  // ssh opens its local ports after the login.
  while (!hasEnded && !(await listens({ host: '127.0.0.1', port: ports.at(-1)! })))
    await pause(realClock, 200, signal);
  return { ended, isUp: !hasEnded };
}

async function findFreePorts(count: number): Promise<readonly number[]> {
  const found = new AbortController();
  const open = () => openLoopbackPort(found.signal, () => {});
  return await Promise.all(Array.from({ length: count }, open)).finally(() => found.abort());
}
