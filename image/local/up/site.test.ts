/** The first steps with a site: enable the addons, serve a page with HTTPS, and restore a claim. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { runScript } from '../../../runtime/base/private-host/private-host.ts';
import { until } from '../../../runtime/testing/until.ts';
import { openCache } from '../../base/cache/cache.ts';
import { authorityFiles } from '../../builder/packages/authorities.ts';
import { provideNodePrograms } from './node-programs.ts';
import { trivetOn } from './testing/local-commands.ts';
import { upCluster, withNodes } from './testing/up-cluster.ts';

const timeout = 900_000;
t.setTimeout(timeout);

const address = '192.168.77.200';
/** `storage` needs DRBD in the kernel, and `fleet` a bucket. Long tests run them. */
const addons = {
  'load-balancer': `--set addresses=${address}-${address}`,
  ingress: '',
  certificates: '',
  dashboard: '',
  registry: '',
  monitoring: '',
  alerts: '--set webhook=http://127.0.0.1:8099/',
  backup: '--set repository=NODE:/mnt/usb',
};

t.test('a site with the addons', { ...withNodes, timeout }, async (t) => {
  const { nodes, network, kubectl } = await upCluster(
    t,
    1,
    'test',
    path.join(import.meta.dirname, 'testing/site.yaml'),
  );
  const { host } = nodes[0]!;
  const bundle = path.join((await provideNodePrograms(openCache())).debian, authorityFiles.bundle);
  t.equal(
    (await runScript(host, `cat /${authorityFiles.bundle}`)).trim(),
    readFileSync(bundle, 'utf8').trim(),
    'the node trusts Debian’s authorities, not those of this computer',
  );

  await runScript(host, 'mkdir /mnt/usb && mount -t tmpfs tmpfs /mnt/usb');
  host.spawn(
    '/usr/bin/node',
    ['-e', 'http.createServer((_, answer) => answer.end()).listen(8099, "127.0.0.1")'],
    'ignore',
  );
  const node = await kubectl(['get', 'nodes', '-o', 'jsonpath={.items[0].metadata.name}']);
  for (const [name, settings] of Object.entries(addons))
    await trivetOn(nodes[0]!, `enable ${name} ${settings.replace('NODE', node)}`);
  await kubectl(['create', 'ingress', 'shop', '--rule=shop.test/*=web:80,tls']);
  const ca = await until('the site has a CA', () => trivetOn(nodes[0]!, 'site-ca'));
  const visitor = `https.get(${JSON.stringify({ host: address, headers: { host: 'shop.test' }, ca })}, (page) => page.pipe(process.stdout))`;
  const untilServed = (page: string) =>
    until(
      `visitors get "${page}"`,
      async () => {
        const { stdout } = network.host.spawnInNetwork(
          process.execPath,
          ['-e', visitor],
          ['ignore', 'pipe', 'ignore'],
        );
        return (await text(stdout!)).trim() === page;
      },
      180,
    );
  const write = (page: string) =>
    kubectl(['exec', 'web-0', '--', 'busybox', 'sh', '-c', `echo ${page} | busybox tee /www/index.html`]);
  await until('the pod runs', () => write('soup'), 180);
  await t.resolves(untilServed('soup'), 'the virtual IP serves the page with HTTPS');
  await until(
    'all addons run',
    async () => {
      const table = await trivetOn(nodes[0]!, 'addons');
      return (
        Object.keys(addons).every((name) => new RegExp(`^${name} +running`, 'm').test(table)) ||
        Promise.reject(table)
      );
    },
    180,
  );

  // The first backup starts by itself, and may be older than the page.
  await until(
    'the first backup is done',
    async () => JSON.parse(await trivetOn(nodes[0]!, 'backups --json')).backups.length > 0,
    180,
  );
  const { id } = JSON.parse(await trivetOn(nodes[0]!, 'backups run --json'));
  await write('spilled');
  await untilServed('spilled');
  await trivetOn(nodes[0]!, `restore --claim default/www-web-0 --backup ${id} --confirm test`);
  await t.resolves(untilServed('soup'), 'the restored PVC has the old page');
});
