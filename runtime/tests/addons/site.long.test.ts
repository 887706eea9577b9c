/** Uses the addons of `trivet up --nodes 3` as a user would: with kubectl, curl, Avahi and Pebble. */

import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import { debianPrograms } from '../../../image/builder/packages/testing/debian-programs.ts';
import type { UpReport } from '../../../image/cli/up.ts';
import { addresses } from '../../../image/local/up/cluster-plan.ts';
import {
  busyboxImage,
  busyboxRecipe,
  kubectlWith,
  withNodes,
} from '../../../image/local/up/testing/up-cluster.ts';
import { gatewayOf, httpListener, httpRouteOf, ruleOf } from '../../components/ingress/testing/objects.ts';
import { definitionOf } from '../../components/ingress/testing/open-api.ts';
import { builderCommand } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { startAvahi } from './testing/avahi.ts';
import { startPebble } from './testing/pebble.ts';

t.setTimeout(1_200_000);

const floating = '192.168.77.200';

await t.test('a site with three nodes', withNodes, async (t) => {
  const home = mkdtempSync(path.join(tmpdir(), 'trivet-site-'));
  const env = { ...process.env, XDG_STATE_HOME: home, KUBECONFIG: path.join(home, 'kubeconfig') };
  const run = async (program: string, ...words: readonly string[]) =>
    (await promisify(execFile)(program, words, { env })).stdout;
  const trivet = builderCommand.with({ env }).output;
  t.teardown(async () => {
    t.comment(await trivet('addons').catch(String));
    await trivet('down');
    rmSync(home, { recursive: true });
  });
  const program = await debianPrograms('curl');
  const { network, nodes, keys } = JSON.parse(
    await trivet(`up ${busyboxRecipe} --nodes 3 --offline --json`),
  ) as UpReport;
  const inside = ['nsenter', `--net=${network}`] as const;
  const kubectl = kubectlWith(env.KUBECONFIG);
  const curl = (host: string, ...words: readonly string[]) =>
    run(
      ...inside,
      ...program('usr/bin/curl'),
      '-sSf',
      '-m5',
      '--noproxy',
      '*',
      '--resolve',
      `${host}:443:${floating}`,
      ...words,
      `https://${host}/`,
    );
  const authority = path.join(home, 'site-ca.crt');
  const serve = 'mkdir /www; echo hello >/www/index.html; exec httpd -f -h /www';
  await kubectl([
    'run',
    'web',
    '--image',
    busyboxImage,
    '--port=80',
    '--expose',
    '--command',
    '--',
    'busybox',
    'sh',
    '-c',
    serve,
  ]);

  await t.test('three commands give HTTPS at one address', async (t) => {
    t.comment(await trivet(`enable load-balancer --set addresses=${floating}-192.168.77.210`));
    t.comment(await trivet('enable ingress'));
    await kubectl(['create', 'ingress', 'shop', '--rule=shop.example.net/*=web:80,tls']);
    writeFileSync(authority, await until('the site has a CA', () => trivet('site-ca')));
    t.equal(
      await until('the page answers', () => curl('shop.example.net', '--cacert', authority)),
      'hello\n',
    );
  });

  await t.test('Avahi resolves the names in .local', async (t) => {
    const ask = await startAvahi(t, {
      spawnInNetwork: (name, words, stdio) => spawn(inside[0], [inside[1], name, ...words], { stdio }),
    });
    const resolve = (name: string) => until(`Avahi resolves ${name}`, () => ask(name));
    await kubectl(['create', 'ingress', 'till', '--rule=till.local/*=web:80,tls']);
    t.equal(await resolve('till.local'), floating);
    await trivet(`config set cluster.address 192.168.77.100 --server ${nodes[0]?.server} --keys ${keys}`);
    t.equal(await resolve('local.local'), '192.168.77.100');
    t.equal(await until('the page answers', () => curl('till.local', '--cacert', authority)), 'hello\n');
  });

  await t.test('Pebble issues and renews a certificate through the ingress', async (t) => {
    const target = { address: floating, port: 80 };
    const { url, caFile } = await startPebble(t, {
      address: addresses.switch,
      target,
      validSeconds: 30,
      prefix: inside,
    });
    await trivet(`enable certificates --set acmeServer=${url} --set acmeCa=@${caFile}`);
    const serials = new Set<string>();
    await until(
      'visitors get two certificates from Pebble',
      async () => {
        const shown = await curl('shop.example.net', '--insecure', '--write-out', '%{certs}');
        if (/^Issuer:.*Pebble/m.test(shown)) serials.add(/^Serial Number:(.*)/m.exec(shown)?.[1] ?? '');
        return serials.size === 2;
      },
      150,
    );
    t.equal(
      await curl('till.local', '--cacert', authority),
      'hello\n',
      'the .local name keeps the CA of the site',
    );
  });

  /** Returns 000 if the connection fails. */
  const statusAt = (address: string, host: string) =>
    run(
      ...inside,
      ...program('usr/bin/curl'),
      ...`-s -m5 --noproxy * -o /dev/null -w %{http_code} -H host:${host} http://${address}/`.split(' '),
    ).catch(() => '000');

  await t.test('a Gateway with its own address is apart from the Ingresses', async (t) => {
    const own = '192.168.77.205';
    const spec = { gatewayClassName: 'trivet', listeners: [httpListener], addresses: [{ value: own }] };
    const definitions = ['Gateway', 'HTTPRoute', 'ReferenceGrant', 'GatewayClass'].map(definitionOf);
    for (const object of [
      ...definitions,
      { ...gatewayOf(), spec },
      httpRouteOf('admin', [ruleOf('web', '/')]),
    ])
      await until(`the ${object.kind} is applied`, () =>
        kubectl(['apply', '-f', '-'], JSON.stringify(object)),
      );
    await until('its route answers', async () => (await statusAt(own, 'admin.test')) === '200');
    t.strictSame([await statusAt(floating, 'admin.test'), await statusAt(own, 'till.local')], ['404', '404']);
  });

  await t.test('source ranges keep visitors out, while pods use the site’s names', async (t) => {
    await kubectl(['create', 'ingress', 'menu', '--rule=menu.local/*=web:80']);
    const untilAll = async (status: string): Promise<void> => {
      for (const address of [floating, '192.168.77.11'])
        await until(
          `${address} gives ${status}`,
          async () => (await statusAt(address, 'menu.local')) === status,
        );
    };
    const admit = (...ranges: string[]) =>
      kubectl([
        ...'-n kube-system patch service trivet-ingress -p'.split(' '),
        JSON.stringify({ spec: { loadBalancerSourceRanges: ranges } }),
      ]);
    await untilAll('200');
    await admit('192.0.2.0/24');
    await untilAll('000');
    for (const host of ['menu.local', 'trivet-ingress.kube-system', floating]) {
      const words = `exec web -- busybox wget -q -T 5 -O - --header Host:menu.local http://${host}/`;
      t.equal(await until(`a pod reaches ${host}`, () => kubectl(words.split(' '))), 'hello');
    }
    await admit('192.168.77.0/24');
    await untilAll('200');
    // A Service with ranges would outlast the addon.
    await admit();
    await kubectl(['delete', 'ingress', 'menu']);
  });

  await t.test('disabling keeps the objects and their Secrets', async (t) => {
    for (const name of ['ingress', 'certificates', 'load-balancer'])
      t.match(await trivet(`disable ${name}`), / disabled /);
    t.notMatch(await kubectl(['-n', 'kube-system', 'get', 'services']), /trivet-(ingress|gateway)/);
    await t.rejects(curl('shop.example.net', '--insecure'));
    t.equal((await kubectl(['get', 'ingresses,secrets', '-o', 'name'])).split('\n').length, 4);
  });
});
