/**
 * The client side of the administration protocol, used by the command line and by tests of whole machines.
 */

import type net from 'node:net';
import { randomUUID } from '../base/host/random.ts';
import { connect } from '../base/host/sockets.ts';
import { clearTimeout, setTimeout } from '../base/host/time.ts';
import type { AdminArguments, AdminEvent, AdminMethod, AdminResult } from './methods.ts';
import type { UncheckedParams } from './protocol.ts';
import { type AdminAnswer, LineSplitter, operatorMethod } from './protocol.ts';

export type AdminErrorCode = 'unreachable' | 'timeout' | 'closed' | 'refused';

/**
 * A failed request: the agent was unreachable, did not answer in time, closed the connection, or refused the
 * request.
 */
export class AdminError extends Error {
  override readonly name = 'AdminError';
  readonly code: AdminErrorCode;
  /** The agent's error code if it refused, else null. */
  readonly reason: string | null;

  constructor(code: AdminErrorCode, message: string, reason: string | null = null) {
    super(message);
    this.code = code;
    this.reason = reason;
  }
}

/**
 * The default time limit for an answer. It is long, because a slow machine may need most of it. If an agent
 * hangs this long, systemd restarts it, which closes the connection.
 */
const usualLimitMilliseconds = 60_000;

const closedMessage =
  'The agent closed the connection. Its machine may be restarting: wait until "trivet status" answers, and check whether the command must be repeated.';

export const updateStep =
  'This machine, or its leader, runs a Trivet that is too old for this command. Update it, one release at a time.';

/** Adds the step to take if the agent does not know a request. No command handles that by itself. */
export function explainRefusal(code: string | undefined, message: string): string {
  return code === 'unknownMethod' && !message.endsWith(updateStep) ? `${message} ${updateStep}` : message;
}

/**
 * Whether an error is an `AdminError`. This compares the name instead of using `instanceof`. The code for
 * remote connections is in another bundle of the executable, which has its own copy of the class.
 */
export function isAdminError(error: unknown): error is AdminError {
  return error instanceof Error && error.name === 'AdminError';
}

export interface RequestOptions<Event = unknown> {
  /** Default 60,000. 0 means no limit. */
  readonly timeoutMilliseconds?: number;
  /** Called for every item of a stream. */
  readonly onEvent?: (event: Event) => void;
}

interface Waiting {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: AdminError) => void;
  readonly onEvent: ((event: unknown) => void) | undefined;
  readonly timer: NodeJS.Timeout | undefined;
}

export class AdminClient {
  readonly #socket: net.Socket;
  readonly #waiting = new Map<string, Waiting>();

  constructor(socket: net.Socket) {
    this.#socket = socket;
    const lines = new LineSplitter((line) => this.#onLine(line));
    socket.setEncoding('utf8');
    socket.on('data', (chunk: string) => lines.push(chunk));
    socket.on('error', () => {});
    socket.on('close', () => this.#failAll(new AdminError('closed', closedMessage)));
  }

  /** Sends one request; rejects with `AdminError`. */
  request<Method extends AdminMethod>(
    method: Method,
    ...[params, options]: AdminArguments<Method, RequestOptions<AdminEvent<Method>>>
  ): Promise<AdminResult<Method>> {
    return this.requestUnchecked(method, params, options as RequestOptions) as Promise<AdminResult<Method>>;
  }

  /** Like `request`, for a method or parameters that need not be valid. */
  requestUnchecked(
    method: string,
    params: UncheckedParams = {},
    options: RequestOptions = {},
  ): Promise<unknown> {
    const id = randomUUID();
    const limit = options.timeoutMilliseconds ?? usualLimitMilliseconds;
    return new Promise((resolve, reject) => {
      const timer =
        limit > 0 ? setTimeout(() => this.#fail(id, timeoutError(method, limit)), limit) : undefined;
      this.#waiting.set(id, { resolve, reject, onEvent: options.onEvent, timer });
      if (this.#socket.destroyed) this.#fail(id, new AdminError('closed', 'The connection is closed.'));
      else this.#socket.write(`${JSON.stringify({ id, method, params })}\n`);
    });
  }

  /** Makes the agent log all further requests under this name. */
  nameOperator(name: string): void {
    this.#socket.write(
      `${JSON.stringify({ id: operatorMethod, method: operatorMethod, params: { name } })}\n`,
    );
  }

  close(): void {
    this.#socket.destroy();
  }

  #onLine(line: string): void {
    const answer = parseAnswer(line);
    const waiting = answer && this.#waiting.get(answer.id);
    if (!answer || !waiting) return;
    if ('event' in answer) {
      waiting.onEvent?.(answer.event);
    } else if ('error' in answer) {
      const { code, message } = answer.error;
      this.#fail(answer.id, new AdminError('refused', explainRefusal(code, message), code));
    } else {
      clearTimeout(waiting.timer);
      this.#waiting.delete(answer.id);
      waiting.resolve(answer.result);
    }
  }

  #fail(id: string, error: AdminError): void {
    const waiting = this.#waiting.get(id);
    if (!waiting) return;
    clearTimeout(waiting.timer);
    this.#waiting.delete(id);
    waiting.reject(error);
  }

  #failAll(error: AdminError): void {
    for (const id of this.#waiting.keys()) this.#fail(id, error);
  }
}

/**
 * How to reach an agent. A string is the path of the agent's socket, or of the host's end of a machine's
 * console. A function connects to a remote node.
 */
export type AgentAddress = string | (() => Promise<AdminClient>);

/** Rejects with `AdminError`. */
export function connectAdmin(agent: AgentAddress): Promise<AdminClient> {
  return typeof agent === 'string' ? connectSocket(agent) : agent();
}

function connectSocket(socketPath: string): Promise<AdminClient> {
  return new Promise((resolve, reject) => {
    const socket = connect(socketPath);
    socket.once('connect', () => resolve(new AdminClient(socket)));
    socket.once('error', (error: NodeJS.ErrnoException) =>
      reject(new AdminError('unreachable', unreachableMessage(socketPath, error))),
    );
  });
}

/** Sends one request over its own connection. Rejects with `AdminError`. */
export async function askAgent<Method extends AdminMethod>(
  agent: AgentAddress,
  method: Method,
  ...rest: AdminArguments<Method, RequestOptions<AdminEvent<Method>>>
): Promise<AdminResult<Method>> {
  const client = await connectAdmin(agent);
  try {
    return await client.request(method, ...rest);
  } finally {
    client.close();
  }
}

function unreachableMessage(socketPath: string, error: NodeJS.ErrnoException): string {
  if (process.platform !== 'linux')
    return `No agent answers at ${socketPath}: nodes run only on Linux, so use --server ADDRESS.`;
  if (error.code === 'EACCES') return `No permission to use ${socketPath}: run this as root.`;
  if (error.code === 'ENOENT' || error.code === 'ECONNREFUSED') {
    return `No agent answers at ${socketPath}: is it running (systemctl status trivet), or is --socket wrong? For another machine, add --server ADDRESS.`;
  }
  return `Cannot connect to ${socketPath}: ${error.message}`;
}

function timeoutError(method: string, limit: number): AdminError {
  return new AdminError('timeout', `The agent did not answer "${method}" within ${limit / 1000} s.`);
}

function parseAnswer(line: string): AdminAnswer | null {
  try {
    const value: unknown = JSON.parse(line);
    const named =
      typeof value === 'object' && value !== null && 'id' in value && typeof value.id === 'string';
    // A console may echo the request itself, so only lines with a result, an error or an event count as
    // answers.
    return named && ('result' in value || 'error' in value || 'event' in value)
      ? (value as AdminAnswer)
      : null;
  } catch {
    return null;
  }
}
