/**
 * A program that forwards ports of this machine to local nodes. It runs in the network of the switch, and
 * gets its listening sockets from `forwarded-ports.ts`. Those sockets stay in this machine's network.
 */
import dgram from 'node:dgram';
import net from 'node:net';

/** The message that comes with each socket. Without a socket, it replaces the target with the same id. */
export interface RelayTarget {
  readonly id: number;
  /** The addresses of nodes. If a node refuses or is off, the next one is used. */
  readonly hosts: readonly string[];
  readonly port: number;
  /** How long a connection waits if all nodes refuse. A Service opens a moment after its pod is ready. */
  readonly patienceMilliseconds: number;
}

/** A node that does not answer within this time is passed over, unless it is the last one. */
const answerMilliseconds = 1_000;
const againMilliseconds = 200;
const idleSenderMilliseconds = 60_000;
/** Datagrams of further senders are dropped, until others have been idle for `idleSenderMilliseconds`. */
const maxSenders = 4_096;

/** Makes a relay use another target for new connections. */
type Redirect = (target: RelayTarget) => void;

function relayConnections(server: net.Server, { hosts, port, patienceMilliseconds }: RelayTarget): Redirect {
  let order = hosts;
  const connect = (client: net.Socket, [host, ...others]: readonly string[], deadline: number): void => {
    if (client.destroyed) return;
    if (host === undefined) {
      if (performance.now() >= deadline) client.destroy();
      else setTimeout(() => connect(client, order, deadline), againMilliseconds);
      return;
    }
    const node = net.connect({ host, port, allowHalfOpen: true, noDelay: true, keepAlive: true });
    const next = (): void => connect(client, others, deadline);
    node.on('error', () => {});
    node.once('close', next);
    if (others.length > 0) node.setTimeout(answerMilliseconds, () => node.destroy());
    node.once('connect', () => {
      node.off('close', next).setTimeout(0);
      if (client.destroyed) return void node.destroy();
      order = [host, ...hosts.filter((other) => other !== host)];
      node.on('error', () => client.destroy());
      client.on('error', () => node.destroy());
      client.pipe(node).pipe(client);
    });
  };
  server.on('connection', (client) => {
    client.allowHalfOpen = true;
    connect(
      client.setNoDelay().on('error', () => {}),
      order,
      performance.now() + patienceMilliseconds,
    );
  });
  return (target) => {
    ({ hosts, port } = target);
    order = hosts;
  };
}

function relayDatagrams(socket: dgram.Socket, { hosts, port }: RelayTarget): Redirect {
  const senders = new Map<string, (datagram: Buffer) => void>();
  const open = new Set<() => void>();
  let current = 0;
  const addSender = (key: string, sender: dgram.RemoteInfo): void => {
    const index = current;
    const node = dgram.createSocket(hosts[index]?.includes(':') ? 'udp6' : 'udp4');
    const connected = new Promise<void>((resolve) => node.connect(port, hosts[index], resolve));
    const forget = (): void => {
      clearTimeout(idle);
      open.delete(forget);
      if (senders.get(key) === send && senders.delete(key)) node.close();
    };
    const idle = setTimeout(forget, idleSenderMilliseconds);
    const send = (datagram: Buffer): void => {
      idle.refresh();
      connected.then(() => node.send(datagram)).catch(forget);
    };
    node.on('message', (answer) => socket.send(answer, sender.port, sender.address));
    node.on('error', () => {
      current = (index + 1) % hosts.length;
      forget();
    });
    senders.set(key, send);
    open.add(forget);
  };
  socket.on('message', (datagram, sender) => {
    const key = `${sender.address} ${sender.port}`;
    if (hosts.length > 0 && !senders.has(key) && senders.size < maxSenders) addSender(key, sender);
    senders.get(key)?.(datagram);
  });
  return (target) => {
    ({ hosts, port } = target);
    current = 0;
    for (const forget of open) forget();
  };
}

const redirects = new Map<number, Redirect>();
process.on('message', (target: RelayTarget, socket) => {
  if (socket instanceof net.Server) redirects.set(target.id, relayConnections(socket, target));
  else if (socket instanceof dgram.Socket) redirects.set(target.id, relayDatagrams(socket, target));
  else redirects.get(target.id)?.(target);
});
process.on('disconnect', () => process.exit());
process.send?.('listening');
