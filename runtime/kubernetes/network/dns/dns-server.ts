/** Receives DNS questions over UDP and TCP, and sends the answers. */
import dgram from 'node:dgram';
import { once } from 'node:events';
import { createServer, isIPv6, type Server, type Socket } from 'node:net';
import { PeerBudget } from '../../apiserver/http/peer-budget.ts';
import type { AnswerQuestion } from './answer-questions.ts';
import { withLength } from './ask-server.ts';

/**
 * A socket of the server. It is either a file descriptor from systemd, or an address and port on which the
 * server listens itself. With a socket from systemd, questions are queued while the agent restarts.
 */
export type DnsSocket = { readonly protocol: 'udp' | 'tcp' } & (
  | { readonly fd: number }
  | { readonly address: string; readonly port: number }
);

const idleMilliseconds = 10_000;
/** Above this number, the client with the most connections loses its oldest one (RFC 7766, 6.2). */
const maxConnections = 200;
/** Limits for the UDP questions whose answers have not been sent yet. Further questions are dropped. */
const maxPending = { ofClient: 500, total: 4_000 };

/**
 * The sockets from systemd, by descriptor. They stay open, because a restarted server could not get them
 * again.
 */
const inherited = new Map<number, { readonly answer: AnswerQuestion; readonly port: number }>();

/** The value of `FileDescriptorName=` in the socket unit. */
const socketName = 'dns';
const firstDescriptor = 3;

/** @returns the port of the socket */
export async function serveDns(
  socket: DnsSocket,
  answer: AnswerQuestion,
  signal: AbortSignal,
): Promise<number> {
  const serve = socket.protocol === 'udp' ? serveUdp : serveTcp;
  if (!('fd' in socket)) return await serve(socket, answer, signal);
  const latest: AnswerQuestion = (...words) => (inherited.get(socket.fd)?.answer ?? answer)(...words);
  const port = inherited.get(socket.fd)?.port ?? (await serve(socket, latest, new AbortController().signal));
  inherited.set(socket.fd, { answer, port });
  return port;
}

async function serveUdp(place: DnsSocket, answer: AnswerQuestion, signal: AbortSignal): Promise<number> {
  const isVersion6 = 'address' in place && isIPv6(place.address);
  const socket = dgram.createSocket(isVersion6 ? 'udp6' : 'udp4');
  // Ignore errors: the client is gone, and asks again if it still needs the answer.
  socket.on('error', () => {});
  const pending = new Map<string, number>();
  let total = 0;
  const count = (address: string, change: number): void => {
    total += change;
    pending.set(address, (pending.get(address) ?? 0) + change);
    if (pending.get(address) === 0) pending.delete(address);
  };
  const respond = async (message: Buffer, { address, port }: dgram.RemoteInfo): Promise<void> => {
    if (total >= maxPending.total || (pending.get(address) ?? 0) >= maxPending.ofClient) return;
    count(address, 1);
    try {
      const answered = await answer(message, false, address);
      if (answered !== null && !signal.aborted)
        await new Promise((sent) => socket.send(answered, port, address, sent));
    } finally {
      count(address, -1);
    }
  };
  // Ignore failures: a question from port 0 cannot be answered.
  socket.on('message', (message, client) => void respond(message, client).catch(() => {}));
  const bound = once(socket, 'listening');
  socket.bind('fd' in place ? { fd: place.fd } : { address: place.address, port: place.port });
  await bound.catch((error: unknown) => {
    socket.close();
    throw error;
  });
  signal.addEventListener('abort', () => socket.close(), { once: true });
  return socket.address().port;
}

async function serveTcp(place: DnsSocket, answer: AnswerQuestion, signal: AbortSignal): Promise<number> {
  const connections = new Set<Socket>();
  const budget = new PeerBudget(maxConnections);
  // A client may close its side before it has received the answers.
  const server: Server = createServer({ allowHalfOpen: true }, (connection) => {
    connections.add(connection);
    connection.on('close', () => connections.delete(connection)).on('error', () => {});
    connection.setTimeout(idleMilliseconds, () => connection.destroy());
    budget.open(connection).charge(1);
    answerConnection(connection, answer);
  });
  // Ignore errors, for example if no descriptor is left for a new connection. Open connections continue.
  server.on('error', () => {});
  server.listen('fd' in place ? { fd: place.fd } : { host: place.address, port: place.port });
  await once(server, 'listening');
  signal.addEventListener(
    'abort',
    () => {
      server.close();
      for (const connection of connections) connection.destroy();
    },
    { once: true },
  );
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

/** Answers the questions of a connection one after the other. */
function answerConnection(connection: Socket, answer: AnswerQuestion): void {
  const work = async (): Promise<void> => {
    let received = Buffer.alloc(0);
    for await (const bytes of connection) {
      received = Buffer.concat([received, bytes as Buffer]);
      while (received.length >= 2 && received.length >= 2 + received.readUInt16BE(0)) {
        const end = 2 + received.readUInt16BE(0);
        const answered = await answer(received.subarray(2, end), true, connection.remoteAddress);
        if (answered === null) return void connection.destroy();
        // Wait for a client that reads slowly, or its answers would pile up in memory.
        await new Promise((sent) => connection.write(withLength(answered), sent));
        if (connection.destroyed) return;
        received = received.subarray(end);
      }
    }
    connection.end();
  };
  void work().catch(() => connection.destroy());
}

/**
 * Finds the sockets of the DNS server that systemd has passed to this process (sd_listen_fds(3)). Pure.
 * Returns the UDP socket and then the TCP socket, or an empty list if systemd has passed none. The unit must
 * list `ListenDatagram=` before `ListenStream=`.
 */
export function inheritedSockets(environment: NodeJS.ProcessEnv, processId: number): readonly DnsSocket[] {
  if (environment.LISTEN_PID !== String(processId)) return [];
  const own = (environment.LISTEN_FDNAMES ?? '')
    .split(':')
    .flatMap((name, index) => (name === socketName ? [firstDescriptor + index] : []));
  return own.map((fd, index) => ({ fd, protocol: index === 0 ? 'udp' : 'tcp' }));
}
