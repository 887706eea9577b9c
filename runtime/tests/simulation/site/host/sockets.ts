/** Ports and Unix sockets of simulated computers, and the connections to them. */
import { EventEmitter } from 'node:events';
import { backoff } from '../../../../base/backoff.ts';
import { areConnected, latency, Socket } from '../world/socket.ts';
import { systemError } from '../world/system-error.ts';
import { type Computer, current, type Program } from '../world/world.ts';

export interface Place {
  readonly host?: string;
  readonly port?: number | string;
  readonly path?: string | null;
  readonly signal?: AbortSignal;
}

type Listeners = Map<string, { readonly program: Program; readonly server: EventEmitter }>;

const listeners = new WeakMap<Computer, Listeners>();
/** A computer that is off answers no ARP request, which Linux notices after three seconds. */
const arpRepeats = 2;
const maxRepeats = 7;

export function connect(target: Place | string): Socket {
  const { host = '127.0.0.1', port, path }: Place = typeof target === 'string' ? { path: target } : target;
  const name = String(port ?? path);
  const socket = new Socket();
  const { program } = socket;
  const fail = (code: string): void => void socket.destroy(systemError(code, `connect ${host} ${name}`));
  const attempt = (repeats: number): void => {
    if (!socket.connecting || socket.destroyed) return;
    const other = host === '127.0.0.1' ? program.computer : program.world.computers.get(host);
    if (!other?.kernel && repeats >= arpRepeats) return void fail('EHOSTUNREACH');
    if (repeats === maxRepeats) return void fail('ETIMEDOUT');
    program.after(backoff(repeats, { first: 1_000, max: 64_000 }), () => attempt(repeats + 1));
    if (other === undefined || !areConnected(program.computer, other)) return;
    const listener = listeners.get(other)?.get(name);
    if (listener === undefined) fail('ECONNREFUSED');
    else listener.program.after(0, () => accept(listener.server, socket));
  };
  program.after(latency(program), () => attempt(0));
  return socket;
}

function accept(server: EventEmitter, client: Socket): void {
  const socket = new Socket();
  socket.connecting = false;
  socket.join(client);
  client.program.after(0, () => {
    client.connecting = false;
    client.join(socket);
    if (!client.destroyed) client.emit('connect');
  });
  server.emit('connection', socket);
}

export function createServer(onConnection: (socket: Socket) => void) {
  return withPort(new EventEmitter().on('connection', onConnection));
}

/** Gives a server the methods that open and close a simulated port. */
export function withPort<Server extends EventEmitter>(server: Server) {
  const program = current();
  const open: Listeners = listeners.get(program.computer) ?? new Map();
  listeners.set(program.computer, open);
  let name = '';
  const close = (done?: () => void): void => {
    if (open.get(name)?.server === server) open.delete(name);
    if (done) program.after(0, done);
  };
  const listen = (place: Place | number | string, ...rest: unknown[]): void => {
    const { port, path, signal }: Place = typeof place === 'object' ? place : { port: place };
    name = String(port ?? path);
    if (open.has(name))
      return void program.after(0, () => server.emit('error', systemError('EADDRINUSE', name)));
    open.set(name, { program, server });
    program.onEnd.add(close);
    signal?.addEventListener('abort', () => close());
    const done = rest.at(-1);
    if (typeof done === 'function') program.after(0, () => done());
  };
  return Object.assign(server, { listen, close, address: () => ({ port: Number(name) }) });
}
