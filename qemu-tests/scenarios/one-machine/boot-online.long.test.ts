/**
 * Runs `trivet boot --online` in a network namespace that has only a loopback interface. The test's own name
 * server and registry are the whole outside world there.
 */
import { spawn, spawnSync } from 'node:child_process';
import dgram from 'node:dgram';
import { once } from 'node:events';
import net from 'node:net';
import { networkInterfaces } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import dns from 'dns-packet';
import t, { type Test } from 'tap';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { kubectl } from '../../kubectl-command.ts';
import { stageImage } from '../testing/stage.ts';

const outside = '192.0.2.1';
const registry = 'registry.example.net';
const limitSeconds = 600;
t.setTimeout(3_600_000);

const [imageFile] = process.argv.slice(2);
if (imageFile === undefined) t.test('the scenario passes in a namespace', runInNamespace);
else t.test('one machine forms a cluster, publishes a port, and calls a registry', (t) => boot(t, imageFile));

async function runInNamespace(t: Test): Promise<void> {
  const { file } = await stageImage();
  const resolver = path.join(t.testdir({ resolver: `nameserver ${outside}\n` }), 'resolver');
  const script = `ip link set lo up; ip address add ${outside} dev lo; mount --bind "$0" /etc/resolv.conf; exec "$@"`;
  const command = ['sh', '-ec', script, resolver, process.execPath, import.meta.filename, file];
  const { status, stdout, stderr } = spawnSync('unshare', [
    '--map-root-user',
    '--net',
    '--mount',
    ...command,
  ]);
  t.equal(status, 0, 'exit code', { output: `${stdout}${stderr}` });
}

async function boot(t: Test, image: string): Promise<void> {
  if (Object.keys(networkInterfaces()).join() !== 'lo') throw new Error('This network has a way out.');
  const greetings = serveOutside(t);
  const options = ['--nodes', '1', '--direct', '--online', '--disk', '3G', '-p', '0:6443', '--json'];
  const child = spawn(process.execPath, ['image/main.ts', 'boot', image, ...options], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.teardown(() => void child.kill('SIGINT'));
  const { value: line = '' } = await createInterface(child.stdout)[Symbol.asyncIterator]().next();
  const { kubeconfig, ports } = JSON.parse(line);
  const ask = (...words: readonly string[]) =>
    waitUntil(
      { what: `kubectl ${words[0]} uses the published port`, limitSeconds, pauseMilliseconds: 3_000 },
      async () =>
        (await kubectl(kubeconfig, [`--server=https://127.0.0.1:${ports[0].port}`, ...words])) || null,
    );
  const storage = await ask('get', 'nodes', '-o', 'jsonpath={.items[*].status.capacity.ephemeral-storage}');
  t.match(storage, /^2\d{6}Ki$/, 'the data partition fills the disk');
  await ask('run', 'web', `--image=${registry}/web:1`);
  const greeting = await waitUntil({ what: 'a pull begins', limitSeconds }, async () => greetings[0] ?? null);
  t.match(greeting, registry, 'the TLS handshake names the registry');
  child.kill('SIGINT');
  t.same(await once(child, 'close'), [0, null]);
}

/** Returns a list that gets the first bytes of each connection to the registry. */
function serveOutside(t: Test): readonly string[] {
  const greetings: string[] = [];
  const server = net.createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', (bytes) => {
      greetings.push(bytes.toString('latin1'));
      socket.destroy();
    });
  });
  const names = dgram.createSocket('udp4', (query, { port, address }) => {
    const { id, questions = [] } = dns.decode(query);
    const answers = questions
      .filter(({ name, type }) => name === registry && type === 'A')
      .map(({ name }) => ({ name, type: 'A' as const, data: outside }));
    const flags = dns.RECURSION_DESIRED | dns.RECURSION_AVAILABLE;
    names.send(dns.encode({ type: 'response', id, flags, questions, answers }), port, address);
  });
  server.listen(443, outside);
  names.bind(53, outside);
  t.teardown(() => {
    server.close();
    names.close();
  });
  return greetings;
}
