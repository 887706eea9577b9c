/** Calls the CNI plugins as a container runtime does, in network namespaces of their own. */
import path from 'node:path';
import t from 'tap';
import { until } from '../../../runtime/testing/until.ts';
import { cannotCreate, Namespaces, type Output } from './testing/namespaces.ts';
import { linkJobs } from './testing/programs.ts';

const plugins = t.testdir({});
await linkJobs(plugins);

const node = { ipv4: '10.42.1.1', ipv6: 'fd42::1' };
const network = {
  cniVersion: '1.0.0',
  name: 'trivet',
  type: 'trivet',
  mtu: 1420,
  ranges: [
    { pods: '10.42.1.0/24', node: node.ipv4 },
    { pods: 'fd42::/64', node: node.ipv6 },
  ],
};
/** Five pods fit: the range has six usable addresses, and one belongs to the node. */
const smallNetwork = { ...network, ranges: [{ pods: '10.42.1.0/29', node: node.ipv4 }] };

interface Call {
  readonly plugin?: string;
  readonly configuration?: unknown;
  readonly environment?: Readonly<Record<string, string>>;
}

/** A machine with the node's addresses on `lo`. Each pod is a named network namespace. */
class Node {
  readonly machine: Namespaces;

  constructor(machine: Namespaces) {
    this.machine = machine;
  }

  static async create(): Promise<Node> {
    const machine = await Namespaces.create();
    await machine.ip(`address add ${node.ipv4}/32 dev lo`);
    await machine.ip(`address add ${node.ipv6}/128 dev lo`);
    return new Node(machine);
  }

  async addPod(pod: string): Promise<void> {
    await this.machine.ip(`netns add ${pod}`);
  }

  call(command: string, pod: string, options: Call = {}): Promise<Output> {
    const { plugin = 'trivet', configuration = network, environment = {} } = options;
    return this.machine.run([path.join(plugins, plugin)], {
      input: typeof configuration === 'string' ? configuration : JSON.stringify(configuration),
      environment: {
        CNI_COMMAND: command,
        CNI_CONTAINERID: pod,
        CNI_IFNAME: plugin === 'loopback' ? 'lo' : 'eth0',
        CNI_NETNS: `/run/netns/${pod}`,
        ...environment,
      },
    });
  }

  /** Calls ADD, which must succeed. Returns the pod's addresses. */
  async add(pod: string, configuration: unknown = network): Promise<string[]> {
    const { stdout } = await this.call('ADD', pod, { configuration });
    const result = JSON.parse(stdout) as { ips?: { address: string }[] };
    if (result.ips === undefined) throw new Error(stdout);
    return result.ips.map(({ address }) => address);
  }

  /** Connects from a pod, or from the node if `from` is null. Returns the address that the listener sees. */
  async connect(from: string | null, to: string, address: string): Promise<string> {
    const listener = this.machine.start(['ip', 'netns', 'exec', to, process.execPath, '-e', listen]);
    try {
      await new Promise((resolve) => listener.stdout?.once('data', resolve));
      const client = [process.execPath, '-e', connect, address];
      const { stdout, stderr } = await this.machine.run(
        from === null ? client : ['ip', 'netns', 'exec', from, ...client],
      );
      return stdout || stderr;
    } finally {
      listener.kill();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.machine[Symbol.asyncDispose]();
  }
}

const listen = `require('node:net').createServer((socket) => socket.end(socket.remoteAddress))
  .listen(8080, '::', () => console.log('ready'));`;
const connect = `const socket = require('node:net').connect({ port: 8080, host: process.argv[1], timeout: 5000 });
  socket.on('timeout', () => socket.destroy(new Error('no answer'))).pipe(process.stdout);`;

t.test('pods reach each other and the node, by IPv4 and IPv6', { skip: cannotCreate }, async (t) => {
  await using host = await Node.create();
  await host.addPod('a');
  await host.addPod('b');
  t.same(await host.add('a'), ['10.42.1.2/32', 'fd42::2/128']);
  t.same(await host.add('b'), ['10.42.1.3/32', 'fd42::3/128']);
  t.equal(await host.connect('a', 'b', '10.42.1.3'), '::ffff:10.42.1.2');
  t.equal(await host.connect('a', 'b', 'fd42::3'), 'fd42::2');
  t.equal(
    await host.connect(null, 'b', '10.42.1.3'),
    `::ffff:${node.ipv4}`,
    "a connection from the node to a pod has the node's address as its source",
  );
  t.equal(await host.connect(null, 'b', 'fd42::3'), node.ipv6);
  t.match(await host.machine.ip('-n a link show eth0'), /mtu 1420/);
});

t.test(
  'ADD can be repeated, CHECK finds damage, and DEL removes everything',
  { skip: cannotCreate },
  async (t) => {
    await using host = await Node.create();
    await host.addPod('a');
    const first = await host.call('ADD', 'a');
    t.match(JSON.parse(first.stdout), {
      cniVersion: /^1\.0\.0$/,
      interfaces: [{ name: /^pod[0-9a-f]{11}$/ }, { name: 'eth0', sandbox: '/run/netns/a' }],
      ips: [
        { address: '10.42.1.2/32', interface: 1 },
        { address: 'fd42::2/128', interface: 1 },
      ],
    });
    t.same(await host.call('ADD', 'a'), first);
    t.same(await host.call('CHECK', 'a'), { status: 0, stdout: '', stderr: '' });

    await host.machine.ip('-n a route delete default');
    t.match(await host.call('CHECK', 'a'), { status: 1, stdout: /default route does not lead to eth0/ });
    t.same(await host.call('ADD', 'a'), first, 'ADD repairs the link');
    t.match(await host.call('CHECK', 'a'), { status: 0 });

    t.same(await host.call('DEL', 'a'), { status: 0, stdout: '', stderr: '' });
    t.notMatch(await host.machine.ip('link show'), /pod/);
    t.match(await host.call('CHECK', 'a'), { status: 1, stdout: /No address belongs to/ });
    t.match(
      await host.call('DEL', 'a', { environment: { CNI_NETNS: '' } }),
      { status: 0 },
      'DEL can be repeated',
    );
    t.match(await host.call('DEL', 'unknown'), { status: 0 });
  },
);

t.test('ADD takes the address that has been free for longest', { skip: cannotCreate }, async (t) => {
  await using host = await Node.create();
  for (const pod of ['a', 'b', 'c', 'd', 'e', 'f']) await host.addPod(pod);
  for (const pod of ['a', 'b', 'c']) await host.add(pod, smallNetwork);
  for (const pod of ['c', 'a']) await host.call('DEL', pod);
  const addresses: string[][] = [];
  for (const pod of ['d', 'e', 'f', 'a']) addresses.push(await host.add(pod, smallNetwork));
  t.same(addresses.flat(), ['10.42.1.5/32', '10.42.1.6/32', '10.42.1.4/32', '10.42.1.2/32']);

  const refused = await host.call('ADD', 'c', { configuration: smallNetwork });
  t.match(refused, { status: 1, stdout: /All addresses .* are in use\. Delete pods/ });
  t.match(JSON.parse(refused.stdout), { code: 11 });
  // A pod's namespace can disappear without DEL, for example if the runtime was killed.
  await host.machine.ip('netns delete b');
  // The kernel clears a namespace in the background.
  const countLinks = async () => (await host.machine.ip('-oneline link')).match(/: pod/g)?.length;
  await until('the link of the pod is gone', async () => (await countLinks()) === 4);
  t.same(await host.add('c', smallNetwork), ['10.42.1.3/32']);
});

t.test('20 simultaneous calls get 20 different addresses', { skip: cannotCreate }, async (t) => {
  await using host = await Node.create();
  const pods = Array.from({ length: 20 }, (_, index) => `pod${index}`);
  for (const pod of pods) await host.addPod(pod);
  const addresses = await Promise.all(pods.map((pod) => host.add(pod)));
  t.equal(new Set(addresses.map(([first]) => first)).size, 20);
  t.ok((await Promise.all(pods.map((pod) => host.call('CHECK', pod)))).every(({ status }) => status === 0));
  await Promise.all(pods.map((pod) => host.call('DEL', pod)));
  t.notMatch(await host.machine.ip('route'), /10\.42/);
});

t.test(
  'loopback switches on lo, also for the older CNI version that containerd 1.7 uses',
  { skip: cannotCreate },
  async (t) => {
    await using host = await Node.create();
    await host.addPod('a');
    const options = {
      plugin: 'loopback',
      configuration: { cniVersion: '0.3.1', name: 'cni-loopback', type: 'loopback' },
    };
    t.match(await host.call('CHECK', 'a', options), { status: 1, stdout: /lo is switched off/ });
    t.has(JSON.parse((await host.call('ADD', 'a', options)).stdout), {
      cniVersion: '0.3.1',
      interfaces: [{ name: 'lo' }],
      ips: [{ version: '4', address: '127.0.0.1/8', interface: 0 }],
    });
    t.match(await host.call('CHECK', 'a', options), { status: 0 });
    t.match(await host.call('DEL', 'a', options), { status: 0 });
  },
);

t.test(
  'the plugins answer bad calls with the codes of the specification',
  { skip: cannotCreate },
  async (t) => {
    await using host = await Node.create();
    await host.addPod('a');
    const range = (pods: string, own: string): unknown => ({ ...network, ranges: [{ pods, node: own }] });
    const cases: readonly (readonly [Call, number, RegExp])[] = [
      [{ configuration: '{"cniVersion":' }, 6, /not valid JSON/],
      [{ configuration: { ...network, cniVersion: '9.9.9' } }, 1, /"cniVersion" .* 9\.9\.9\. Use/],
      [{ configuration: { ...network, ranges: [] } }, 7, /"ranges" .* one or two ranges/],
      [{ configuration: { ...network, mtu: 'large' } }, 7, /"mtu" .* number/],
      [
        { configuration: range('10.42.1.7/24', node.ipv4) },
        7,
        /"ranges\[0\]\.pods" .* such as 10\.42\.1\.0\/24/,
      ],
      [{ configuration: range('10.42.1.0/24', 'fd42::1') }, 7, /"ranges\[0\]\.node" .* same family/],
      [
        { configuration: range('10.42.1.0/24', '10.9.9.9') },
        11,
        /10\.9\.9\.9, which must be on an interface/,
      ],
      [{ environment: { CNI_CONTAINERID: '../a' } }, 4, /CNI_CONTAINERID must/],
      [{ environment: { CNI_IFNAME: 'much-too-long-name' } }, 4, /CNI_IFNAME must/],
      [{ environment: { CNI_NETNS: '' } }, 4, /CNI_NETNS must/],
      [{ environment: { CNI_NETNS: '/etc/passwd' } }, 4, /CNI_NETNS is .* not a network namespace/],
      [{ environment: { CNI_COMMAND: 'STATUS' } }, 4, /CNI_COMMAND is "STATUS"\. Use/],
    ];
    for (const [options, code, message] of cases) {
      const { status, stdout } = await host.call('ADD', 'a', options);
      t.match({ status, ...JSON.parse(stdout) }, { status: 1, cniVersion: /^1\.0\.0$/, code, msg: message });
    }
    t.has(JSON.parse((await host.call('VERSION', 'a')).stdout), {
      cniVersion: '1.0.0',
      supportedVersions: ['0.3.1', '0.4.0', '1.0.0'],
    });
    t.same(await host.add('a'), ['10.42.1.2/32', 'fd42::2/128'], 'failed calls keep no address');
  },
);

t.test('only its own pod gets a reserved address', { skip: cannotCreate }, async (t) => {
  await using host = await Node.create();
  await host.machine.run([
    'sh',
    '-c',
    'mkdir -p /run/trivet/addresses; ln -s =u1 /run/trivet/addresses/10.42.1.2',
  ]);
  const add = async (pod: string, uid: string) => {
    await host.addPod(pod);
    const environment = { CNI_ARGS: `IgnoreUnknown=1;K8S_POD_UID=${uid};K8S_POD_NAME=${pod}` };
    return JSON.parse((await host.call('ADD', pod, { environment })).stdout).ips[0].address;
  };
  t.equal(await add('a', 'u12'), '10.42.1.3/32');
  t.equal(await add('b', 'u1'), '10.42.1.2/32');
});
