import { once } from 'node:events';
import net from 'node:net';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import t from 'tap';
import { dialAsOperator } from './operators.ts';

t.test('an operator’s first handshake waits half a minute for a busy machine', async (t) => {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  mock.timers.enable({ apis: ['setTimeout'] });
  t.teardown(() => {
    mock.timers.reset();
    server.close();
  });
  const { port } = server.address() as net.AddressInfo;
  const dialed = dialAsOperator({ host: '127.0.0.1', port }, { privateKey: '', certificate: '' });
  let failure = '';
  dialed.catch((error: Error) => {
    failure = error.message;
  });
  const [accepted] = await once(server, 'connection');
  await once(accepted, 'data');
  const pass = async (seconds: number): Promise<void> => {
    for (let passed = 0; passed < seconds; passed += 0.25) await turn(mock.timers.tick(250));
  };
  await pass(29);
  t.equal(failure, '');
  await pass(3);
  t.match(failure, 'did not answer in time');
});
