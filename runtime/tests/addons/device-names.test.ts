/**
 * The cluster's DNS server finds a device on which Debian's Avahi runs. The test runs itself again in an
 * empty network, with one link to that device and one to a pod.
 */
import { execFileSync, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { encode } from 'dns-packet';
import t, { type Test } from 'tap';
import { realClock as clock } from '../../base/clock.ts';
import { createLog } from '../../base/logging/log.ts';
import type { PrivateHost } from '../../base/private-host/private-host.ts';
import { openInformers } from '../../kubernetes/client/machinery/informers.ts';
import { openCluster } from '../../kubernetes/controllers/testing/open-cluster.ts';
import { runDns } from '../../kubernetes/network/dns/run-dns.ts';
import { openServiceIndex } from '../../kubernetes/network/service-index.ts';
import { whyNoContainers } from '../../kubernetes/node/engine/testing/engine.ts';
import { until } from '../../testing/until.ts';
import { avahiProgram, startAvahi } from './testing/avahi.ts';

const inside = 'inside';
const podLink = 'pod0123456789a';

if (process.argv[2] !== inside) {
  const skip = whyNoContainers();
  // The empty network cannot download it.
  if (!skip) await avahiProgram();
  t.spawn(
    'unshare',
    ['--net', process.execPath, import.meta.filename, inside],
    { skip },
    'in an empty network',
  );
} else {
  t.test('pods resolve the names of devices, but not those that pods announce', async (t) => {
    execFileSync('ip', ['link', 'set', 'lo', 'up']);
    const device = await addNeighbour(t, 'eth0', '192.0.2');
    const pod = await addNeighbour(t, podLink, '10.42.1');
    await startAvahi(t, device, 'Fridge');
    await startAvahi(t, pod, 'printer');
    const resolver = await startServer(t);
    t.same(await until('the fridge is found', () => resolver.resolve4('fridge.local')), ['192.0.2.2']);
    await t.rejects(resolver.resolve6('fridge.local'), { code: 'ENODATA' });
    await t.rejects(resolver.resolve4('fridge.local.svc.cluster.local'), { code: 'ENOTFOUND' });
    t.notMatch(readFileSync('/proc/net/udp', 'utf8'), /:14E9 /, 'port 5353 is closed again');

    // Like an Avahi of the machine, this socket makes the kernel accept multicast from the pod's link.
    const other = createSocket({ type: 'udp4', reuseAddr: true }).bind(5353);
    t.teardown(() => other.close());
    await once(other, 'listening');
    other.addMembership('224.0.0.251', '10.42.1.1');
    other.setMulticastInterface('10.42.1.1');
    const question = encode({ questions: [{ name: 'printer.local', type: 'A' }] });
    const asking = setInterval(() => other.send(question, 5353, '224.0.0.251'), 100);
    t.teardown(() => clearInterval(asking));
    let answers = 0;
    other.on('message', (bytes, { address }) => {
      if (address === '10.42.1.2' && bytes.readUInt8(2) >= 0x80) answers += 1;
    });
    await until('the pod answers', () => answers > 0);
    answers = 0;
    // A resolver shortens its time limit after a few quick answers.
    const patient = new Resolver({ timeout: 5_000, tries: 1 });
    patient.setServers(resolver.getServers());
    await t.rejects(patient.resolve4('printer.local'), { code: 'ESERVFAIL' });
    t.ok(answers > 0, 'the pod has answered during the lookup');
  });
}

/** Returns a network behind the link. This side has the address 1 in `network`, and the other side 2. */
async function addNeighbour(t: Test, link: string, network: string) {
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat']);
  t.teardown(() => holder.kill());
  await once(holder.stdout, 'data');
  const enter = ['--target', `${holder.pid}`, '--net'];
  const setUp = (name: string, number: number) =>
    `ip address add ${network}.${number}/24 dev ${name} && ip link set ${name} up`;
  const pair = `ip link add ${link} type veth peer name eth0 netns ${holder.pid}`;
  execFileSync('sh', ['-c', `${pair} && ${setUp(link, 1)}`]);
  execFileSync('nsenter', [...enter, 'sh', '-c', setUp('eth0', 2)]);
  const spawnInNetwork: PrivateHost['spawnInNetwork'] = (program, words, stdio = 'ignore') =>
    spawn('nsenter', [...enter, program, ...words], { stdio });
  return { spawnInNetwork };
}

async function startServer(t: Test): Promise<Resolver> {
  const { client } = await openCluster(t);
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const shared = { clock, log: createLog(() => {}), signal: ending.signal };
  const informers = openInformers({ ...shared, client, random: Math.random });
  const [port] = await new Promise<readonly number[]>((onPorts) =>
    runDns({
      ...shared,
      nodeName: 'node-1',
      ranges: [],
      serviceRanges: ['10.96.0.0/12'],
      informers,
      services: openServiceIndex(informers),
      members: { isOnline: () => true, listen: () => {} },
      ask: async () => ({}),
      sockets: [{ protocol: 'udp', address: '127.0.0.1', port: 0 }],
      nameServers: () => [],
      onPorts,
    }),
  );
  const resolver = new Resolver({ timeout: 5_000, tries: 1 });
  resolver.setServers([`127.0.0.1:${port}`]);
  return resolver;
}
