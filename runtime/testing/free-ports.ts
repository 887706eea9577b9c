/** Finds ports on loopback for the servers of a test. */
import net from 'node:net';

/**
 * Returns ports that were free a moment ago. They are below the range from which the kernel chooses ports for
 * connections. Each test process has a range of its own. Otherwise an agent of another test could take the
 * port of a node that has not started yet, and would be mistaken for that node.
 */
export async function freePorts(count: number): Promise<number[]> {
  ownRange ??= reserveRange();
  const start = await ownRange;
  const ports: number[] = [];
  for (let tries = 0; ports.length < count; tries += 1) {
    if (tries === 2 * portsForProcess) throw new Error(`fewer than ${count} ports are free`);
    const port = start + (nextPort % portsForProcess);
    nextPort += 1;
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}

const firstPort = 12_000;
const [rangeCount, portsForProcess] = [180, 100];
let ownRange: Promise<number> | null = null;
let nextPort = 0;

/** Returns the first port of a range, and reserves the range by listening on that port. */
async function reserveRange(): Promise<number> {
  for (let tries = 0; tries < rangeCount; tries += 1) {
    const port = firstPort + ((process.pid + tries) % rangeCount) * portsForProcess;
    const server = await listenOn(port);
    server?.unref();
    if (server !== null) return port;
  }
  throw new Error('other tests use all ranges of ports');
}

async function isFree(port: number): Promise<boolean> {
  const server = await listenOn(port);
  if (server !== null) await new Promise((resolve) => server.close(resolve));
  return server !== null;
}

/** Returns null if the port is in use. */
function listenOn(port: number): Promise<net.Server | null> {
  const server = net.createServer((socket) => socket.destroy());
  return new Promise((resolve) => {
    server.once('error', () => resolve(null));
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}
