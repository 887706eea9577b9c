/**
 * One connection to the relay. The agent dials, and ssh logs in through it. So the machine's proxy applies,
 * ssh needs no network, and access ends as soon as the agent closes the connection.
 */
import type { Socket } from 'node:net';
import { type MonotonicClock, pause } from '../../base/clock.ts';
import { timeoutSignal } from '../../base/host/time.ts';
import { connectTcp } from '../../base/http/connect.ts';
import { reasonOf } from '../../base/http/http-error.ts';
import { joinSockets } from '../../base/join-sockets.ts';
import { openLoopbackPort } from '../../base/loopback-port.ts';
import type { Endpoint } from '../../peers/endpoint.ts';
import { enter, type Machine } from './entrance.ts';
import { type Failure, failureIn, isListening, type Login, lastLineOf, planSshFiles } from './ssh-client.ts';
import type { SshFiles } from './ssh-files.ts';

export interface Attempt extends Login {
  readonly relay: Endpoint;
  readonly listener: Endpoint;
  readonly machine: Machine;
  readonly files: SshFiles;
  readonly clock: MonotonicClock;
  readonly signal: AbortSignal;
  readonly onListening: () => void;
}

const dialMilliseconds = 30_000;
const loginMilliseconds = 60_000;
const lookMilliseconds = 250;
/** ssh may write its reason after the connection has closed. */
const lastWordsMilliseconds = 1_000;

/** Resolves when the connection has failed or ended, or when the signal has aborted. */
export async function connectOnce(attempt: Attempt): Promise<Failure> {
  const limit = timeoutSignal(dialMilliseconds);
  let uplink: Socket;
  try {
    uplink = await connectTcp(attempt.relay, AbortSignal.any([attempt.signal, limit]));
  } catch (error) {
    return { kind: 'unreachable', detail: limit.aborted ? 'no answer' : reasonOf(error) };
  }
  const ended = new AbortController();
  const end = () => ended.abort();
  uplink.on('error', () => {}).on('close', end);
  try {
    return await runSsh(attempt, uplink, AbortSignal.any([attempt.signal, ended.signal]), end);
  } finally {
    end();
    uplink.destroy();
  }
}

async function runSsh(
  attempt: Attempt,
  uplink: Socket,
  signal: AbortSignal,
  end: () => void,
): Promise<Failure> {
  const { clock, files, listener, machine } = attempt;
  let hasStarted = false;
  const uplinkPort = await openLoopbackPort(signal, (ssh) => {
    if (hasStarted) return void ssh.destroy();
    hasStarted = true;
    joinSockets(ssh.on('close', end), uplink);
  });
  const entrancePort = await openLoopbackPort(signal, (socket) => enter(socket, machine));
  if (signal.aborted) return { kind: 'ended', detail: '' };
  files.start(planSshFiles(attempt, { uplinkPort, listener, entrancePort }));
  const limit = clock.now() + loginMilliseconds;
  while (!signal.aborted && !isListening(files.readLog())) {
    if (clock.now() > limit)
      return hasStarted
        ? { kind: 'ended', detail: 'the login has taken too long' }
        : { kind: 'notStarted', detail: lastLineOf(files.readLog()) };
    await pause(clock, lookMilliseconds, signal);
  }
  if (!signal.aborted) attempt.onListening();
  await pause(clock, Infinity, signal);
  await pause(clock, lastWordsMilliseconds, attempt.signal);
  return failureIn(files.readLog());
}
