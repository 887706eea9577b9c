import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import t from 'tap';
import { runNode } from './run-job.ts';

t.test('a stopped job leaves no program behind', { timeout: 120_000 }, async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  t.teardown(() => server.close());
  await once(server, 'listening');
  // The program lives as long as its connection.
  const program = `net.connect(${(server.address() as AddressInfo).port}, '127.0.0.1').resume()`;
  const job = `child_process.spawn(process.execPath, ['-e', ${JSON.stringify(program)}], { stdio: 'ignore' })`;
  const stop = new AbortController();
  const options = {
    directory: import.meta.dirname,
    environment: {},
    signal: stop.signal,
    killsLeftovers: true,
  };
  const ended = runNode(['-e', job], 0, options);
  const [connection] = (await once(server, 'connection')) as [Socket];
  t.teardown(() => connection.destroy());
  const closed = once(connection.resume(), 'close');

  stop.abort();

  t.equal((await ended).failure, 'ended with SIGTERM');
  await t.resolves(closed, 'the program has ended');
});
