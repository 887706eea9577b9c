import { spawn } from 'node:child_process';
import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { anyPort, forwardPorts } from './forwarded-ports.ts';

t.test('a connection waits until a node accepts it, and follows a change of the nodes', async (t) => {
  const server = net.createServer((socket) => socket.end('open')).listen(0, '127.0.0.1');
  t.teardown(() => void server.close());
  await once(server, 'listening');
  const refusing = { ...anyPort((server.address() as net.AddressInfo).port), hosts: ['127.0.0.2'] };
  const patient = { ...refusing, patienceMilliseconds: 60_000 };
  const { relay, ports, redirect } = await forwardPorts(
    { spawnInNetwork: (program, words, stdio) => spawn(program, words, { stdio }) },
    [patient, refusing],
    path.join(t.testdir({}), 'log'),
  );
  t.teardown(() => relay.stop());
  const [waiting, refused] = ports.map((port) => text(net.connect(port, '127.0.0.1')));
  t.equal(await refused, '');
  redirect([{ ...patient, hosts: ['127.0.0.1'] }, refusing]);
  t.equal(await waiting, 'open');
});

t.test('a port can be added to a running relay, also after one that was in use', async (t) => {
  const server = net.createServer((socket) => socket.end('open')).listen(0, '127.0.0.1');
  t.teardown(() => void server.close());
  await once(server, 'listening');
  const forward = { ...anyPort((server.address() as net.AddressInfo).port), hosts: ['127.0.0.1'] };
  const { relay, add } = await forwardPorts(
    { spawnInNetwork: (program, words, stdio) => spawn(program, words, { stdio }) },
    [],
    path.join(t.testdir({}), 'log'),
  );
  t.teardown(() => relay.stop());
  await t.rejects(add({ ...forward, port: forward.nodePort }), /the port is in use/);
  t.equal(await text(net.connect(await add(forward), '127.0.0.1')), 'open');
});
