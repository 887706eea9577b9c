/** Asks the published ports of a Compose project at three nodes, of which only one runs the service. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import t from 'tap';
import { runScript } from '../../../runtime/base/private-host/private-host.ts';
import { askDatagrams } from '../../../runtime/kubernetes/network/testing/published.ts';
import { until } from '../../../runtime/testing/until.ts';
import { upCluster, withNodes } from './testing/up-cluster.ts';

const timeout = 900_000;
t.setTimeout(timeout);

const program = `import { createSocket } from 'node:dgram';
import { createServer } from 'node:http';
const plain = (address) => address.replace('::ffff:', '');
createServer((request, response) => response.end(plain(request.socket.remoteAddress))).listen(80);
for (const own of [514, 10000, 20000]) {
  const socket = createSocket('udp6').bind(own);
  socket.on('message', (_, { port, address }) => socket.send(own + ' ' + plain(address), port, address));
}`;
const compose = `services:
  echo: { build: app, ports: ["8080:80", "5140:514/udp", "10000-20000:10000-20000/udp"] }`;

t.test('published ports show the client at every address', { ...withNodes, timeout }, async (t) => {
  const manifest = { name: 'echo', version: '1.0.0', type: 'module', scripts: { start: 'node server.js' } };
  const folder = t.testdir({
    'compose.yaml': compose,
    app: { 'server.js': program, 'package.json': JSON.stringify(manifest) },
  });
  const cluster = { name: 'echo', address: '192.168.77.200' };
  const recipe = { extends: 'cloud-x86_64', name: 'echo', compose: 'compose.yaml', cluster };
  writeFileSync(`${folder}/echo.yaml`, JSON.stringify(recipe));
  const { network, kubectl } = await upCluster(t, 3, 'echo', `${folder}/echo.yaml`, { ipFamily: 'dual' });
  const client = {
    runInNetwork: async (name: string, words: readonly string[]) =>
      (await promisify(execFile)('nsenter', ['--target', `${network.host.pid}`, '--net', name, ...words]))
        .stdout,
  };
  const path = 'jsonpath={.status.loadBalancer.ingress[*].ip}';
  const listed = async () => (await kubectl(['get', 'service', 'echo-published', '-o', path])).split(' ');
  await until('each node has two addresses', async () => (await listed()).length === 6, 120, /./);
  for (const host of [...(await listed()), cluster.address]) {
    const [own, inUrl] = host.includes(':') ? ['fd00:77::1', `[${host}]`] : ['192.168.77.1', host];
    const ask = async () => [
      await runScript(network.host, `wget -q -T 3 -O - http://${inUrl}:8080 || true`),
      ...(await Promise.all([5140, 10_000, 20_000].map((to) => askDatagrams(client, [host], { to })))),
    ];
    const expected = [own, `514 ${own}`, `10000 ${own}`, `20000 ${own}`];
    await until(`${host} answers`, async () => `${await ask()}` === `${expected}`, 60).catch(() => {});
    t.strictSame(await ask(), expected, host);
  }
});
