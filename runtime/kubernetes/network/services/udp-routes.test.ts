/** Tests that UDP senders with a fixed port follow changes, with the rules in a real kernel. */
import { once } from 'node:events';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { resources } from '../../client/object-ref.ts';
import { object, startLab } from '../testing/lab.ts';
import { whyNoMachines } from '../testing/machines.ts';
import { openServiceTable } from './service-table.ts';

t.setTimeout(120_000);

const server = `const socket = require('node:dgram').createSocket('udp6');
  socket.on('message', (_, { port, address }) => socket.send(process.argv[1], port, address));
  socket.bind(8080, () => process.send('ready'));`;
const sender = `const [, address, port] = process.argv;
  const socket = require('node:dgram').createSocket(address.includes(':') ? 'udp6' : 'udp4');
  socket.on('message', (answer) => process.stdout.write(answer));
  setInterval(() => socket.send('?', Number(port), address, () => process.stdout.write('.')), 50);`;

t.test('senders follow ports that appear or change', { skip: whyNoMachines() }, async (t) => {
  const { client, machines, outside, warnings } = await startLab(t);
  const [node] = machines;
  const pods = { a: await node.startPod('a'), b: await node.startPod('b') };
  for (const name of ['a', 'b']) await once(await node.runInPod(name, server, [name]), 'message');
  const startSender = async (address: string, port: number) => {
    const child = outside.spawnInNetwork(process.execPath, ['-e', sender, address, String(port)]);
    t.teardown(() => void child.kill());
    let output = '';
    child.stdout?.on('data', (piece) => (output += piece));
    await until('packets were sent', () => output.length > 3, 30);
    return (name: string) => until(`${name} answers at ${address} ${port}`, () => output.includes(name), 10);
  };

  const senders = [await startSender('192.168.77.1', 514), await startSender('fd77::1', 514)];
  for (const [name, addresses] of Object.entries(pods)) {
    const ports = [{ containerPort: 8080, hostPort: 514, protocol: 'UDP' }];
    const spec = { nodeName: 'node-1', containers: [{ name: 'c', image: 'i', ports }] };
    await client.create(resources.pods, object('Pod', name, { spec }));
    const ref = { ...resources.pods, namespace: 'default', name, subresource: 'status' };
    const status = { phase: 'Running', podIP: addresses[0], podIPs: addresses.map((ip) => ({ ip })) };
    await client.patch(ref, { kind: 'merge', body: { status } });
    for (const reaches of senders) await t.resolves(reaches(name), `the host port leads to ${name}`);
    await client.patch(ref, { kind: 'merge', body: { status: { phase: 'Failed' } } });
  }

  const reaches = await startSender('192.168.77.1', 30_514);
  const spec = { type: 'NodePort', ports: [{ port: 514, nodePort: 30_514, protocol: 'UDP' }] };
  await client.create(resources.services, object('Service', 'log', { spec }));
  const slice = object('EndpointSlice', 'log', {
    metadata: { name: 'log', namespace: 'default', labels: { 'kubernetes.io/service-name': 'log' } },
    addressType: 'IPv4',
    ports: [{ name: '', port: 8080, protocol: 'UDP' }],
    endpoints: [{ addresses: [pods.a[0]], nodeName: 'node-1' }],
  });
  await client.create(resources.endpointSlices, slice);
  await t.resolves(reaches('a'), 'the node port leads to its first endpoint');
  t.same(warnings, []);
});

t.test('forgetStale checks all frontends after a start, and later only changed ones', async (t) => {
  const table = openServiceTable({
    family: 'ip',
    nodeAddress: '10.42.1.1',
    ingressSource: '10.42.1.0',
    dns: null,
    tunnel: 'wg0',
  });
  const inputs: string[] = [];
  const forget = async (input: string) => void inputs.push(input);
  table.put('udp', new Map([['node-endpoints udp . 514 . 0', '10.42.1.7 . 80']]));
  table.put('tcp', new Map([['node-endpoints tcp . 515 . 0', '10.42.1.7 . 80']]));
  await t.rejects(table.forgetStale(['192.0.2.1'], () => Promise.reject(new Error('no helper'))));
  for (const address of ['192.0.2.1', '192.0.2.1', '192.0.2.2']) await table.forgetStale([address], forget);
  t.same(inputs, ['192.0.2.1 514 10.42.1.7 80', '192.0.2.1 514\n192.0.2.2 514 10.42.1.7 80']);
});
