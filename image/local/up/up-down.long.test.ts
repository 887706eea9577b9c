/** Runs the commands `trivet up` and `trivet down`. */
import { spawnSync } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { parse, stringify } from 'yaml';
import { until } from '../../../runtime/testing/until.ts';
import { installPackage } from '../../launch/testing/installation.ts';
import { readRecord } from './cluster-record.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

t.setTimeout(900_000);

const shop = path.join(import.meta.dirname, 'testing/shop.yaml');
const groupsOf = (name: string): string[] => globSync(`/sys/fs/cgroup/{,*/}trivet-${name}-*`);
const readPage = (port: number | undefined): Promise<string> =>
  until('the page is served', async () => (await fetch(`http://127.0.0.1:${port}/`)).text(), 120);

/** The settings of this machine that a cluster must not change. */
function machineSettings(): string {
  const sysctls = [
    'vm/swappiness',
    'vm/max_map_count',
    'net/ipv4/ip_forward',
    'net/netfilter/nf_conntrack_max',
    'net/netfilter/nf_conntrack_tcp_timeout_close_wait',
    'fs/inotify/max_user_instances',
  ];
  const files = ['/proc/net/route', ...sysctls.map((name) => `/proc/sys/${name}`)];
  return [...readdirSync('/sys/class/net'), ...files.map((file) => readFileSync(file, 'utf8'))].join();
}

t.test('a cluster runs a recipe, and leaves nothing behind', withNodes, async (t) => {
  const { up, trivet, kubectl, kubeconfig, clusters } = openWorkstation(t);
  const [name, other] = [`shop${process.pid}`, `other${process.pid}`];
  const own = {
    clusters: [{ name: 'real', cluster: { server: 'https://192.0.2.1' } }],
    users: [{ name: 'ada' }],
    contexts: [{ name: 'real', context: { cluster: 'real', user: 'ada' } }],
  };
  writeFileSync(kubeconfig, stringify({ ...own, 'current-context': 'real' }));
  const before = machineSettings();
  const report = await up(shop, '--offline', '--nodes', '2', '--name', name, '-p', '0:80', '-p', '0:53/udp');
  const [web, names] = report.ports.map(({ port }) => port);

  await t.test('the published ports lead to the node that has the pod', async (t) => {
    t.match(await kubectl(['get', 'nodes']), /node-1 +Ready.*\nnode-2 +Ready/);
    t.equal(await readPage(web), 'open\n');
    const resolver = new Resolver({ timeout: 500, tries: 1 });
    resolver.setServers([`127.0.0.1:${names}`]);
    t.same(await until('the pod answers over UDP', () => resolver.resolve4('shop')), ['192.0.2.9']);
    const status = await trivet('status', '--server', report.nodes[1]!.server, '--keys', report.keys);
    t.match(status.out, /node-1/);
    t.match(await trivet('status', '--node', 'node-2'), {
      out: /this node: node-2 /,
      err: /using the local/,
    });
  });

  await t.test('the machine keeps its settings, and the report lists them', async (t) => {
    t.equal(machineSettings(), before);
    t.notMatch(readFileSync('/proc/self/mountinfo', 'utf8'), name);
    t.match(report.skipped, ['data', 'kernel.modules', 'kernel.sysctls', /max_map_count/]);
  });

  await t.test('a name or port in use is refused, and the logs stay', async (t) => {
    t.match(await trivet('up', '--offline', '--name', name), { code: 1, err: /is running already/ });
    t.match(await trivet('up', shop, '--offline', '--name', name, '--nodes', '7'), {
      code: 2,
      err: /--nodes cannot change/,
    });
    const failed = await trivet('up', '--offline', '--name', other, '-p', `${web}:80`);
    t.match(failed, { code: 1, err: /the port is in use.*\nThe logs are in / });
    t.ok(readdirSync(path.join(clusters, other, 'logs')).includes('node-1-agent.log'));
    t.same(groupsOf(other), []);
  });

  await t.test('down removes a second cluster whose supervising processes were all killed', async (t) => {
    await up('--offline', '--name', other);
    t.equal(await kubectl(['get', 'nodes', '-o', 'name']), 'node/node-1');
    const { pid } = readRecord(path.join(clusters, other))!;
    process.kill(pid, 'SIGSTOP');
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ');
    for (const each of [...children.map(Number), pid]) process.kill(each, 'SIGKILL');
    t.notSame(groupsOf(other), []);
    t.match(await trivet('down', '--name', other), { code: 0, out: /is removed/ });
    t.same(groupsOf(other), []);
    t.equal(await readPage(web), 'open\n', 'the first cluster still runs');
  });

  t.match(await trivet('down', '--name', name), { code: 0 });
  t.same([...groupsOf(name), ...readdirSync(clusters)], []);
  await t.rejects(fetch(`http://127.0.0.1:${web}/`));
  t.same(parse(readFileSync(kubeconfig, 'utf8')), {
    ...own,
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': '',
  });
  t.match(await trivet('down', '--name', name), { code: 0, err: /There is no cluster/ });
});

const asUser = process.geteuid?.() === 0 ? ['unshare', '--map-user=1000', '--map-group=1000'] : ['env'];
const canDropRoot = spawnSync(asUser[0]!, [...asUser.slice(1), 'true']).status === 0;

t.test(
  'without root, the API starts alone',
  { skip: !canDropRoot && 'user namespaces are off' },
  async (t) => {
    const { trivet, kubectl, clusters } = openWorkstation(t, { prefix: asUser });
    const { out, err } = await trivet('up', shop, '--nodes', '3');
    t.match(err, /Without root, only the Kubernetes API starts/);
    t.match(out, /Skipped: .*images.*manifests, --nodes\n/);
    t.equal(await kubectl(['create', 'configmap', 'menu']), 'configmap/menu created');
    process.kill(readRecord(path.join(clusters, 'local'))!.pid, 'SIGKILL');
    await until('the agent ends with its supervisor', () =>
      kubectl(['get', '--raw', '/version']).then(
        () => false,
        () => true,
      ),
    );
  },
);

t.test('wrong input is refused, and leaves no cluster', async (t) => {
  const { trivet, kubeconfig, clusters } = openWorkstation(t);
  t.match(await trivet('up', '--offline', '--nodes', '8'), { code: 2, err: /from 1 to 7/ });
  t.match(await trivet('down', '--name', '../x'), { code: 2, err: /lower-case letters/ });
  const recipe = `${kubeconfig}.yaml`;
  writeFileSync(recipe, `extends: ${shop}\nimagez: []\n`);
  t.match(await trivet('up', '--api-only', recipe), { code: 1, err: /line 2: imagez/ });
  writeFileSync(kubeconfig, 'users: 5\n');
  t.match(await trivet('up', '--api-only'), { code: 1, err: /is not a kubeconfig/ });
  t.same(readdirSync(clusters), []);
});

t.test('a disk without room is named before anything starts', withNodes, async (t) => {
  const onSmallDisk = 'mount -t tmpfs -o size=50M small "$XDG_STATE_HOME" && exec "$0" "$@"';
  const { trivet } = openWorkstation(t, { prefix: ['unshare', '--mount', 'sh', '-c', onSmallDisk] });
  t.match(await trivet('up', '--offline'), { code: 1, err: /has 52 MB free.*set XDG_STATE_HOME/ });
});

t.test('the installed package starts a cluster', withNodes, async (t) => {
  const { up } = openWorkstation(t, { installed: installPackage(t).package });
  const { ports } = await up(shop, '--offline', '--nodes', '2', '-p', '0:80');
  t.equal(await readPage(ports[0]?.port), 'open\n');
});
