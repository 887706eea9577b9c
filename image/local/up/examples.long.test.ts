/** Runs copies of the appliances in recipes/examples, as their READMEs say. */
import { execFile } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { cpSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import t, { type Test } from 'tap';
import { until } from '../../../runtime/testing/until.ts';
import { checkout } from '../../base/checkout.ts';
import { debianPrograms } from '../../builder/packages/testing/debian-programs.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

const timeout = 900_000;
t.setTimeout(3 * timeout);
const run = promisify(execFile);

function copyExample(t: Test, name: string): string {
  const folder = t.testdir();
  cpSync(path.join(checkout, 'recipes/examples', name), folder, { recursive: true });
  return path.join(folder, `${name}.yaml`);
}

async function start(t: Test, recipe: string, ...published: readonly string[]) {
  const { up, kubectl } = openWorkstation(t);
  const { ports } = await up(
    recipe,
    '--offline',
    '--name',
    `example${process.pid}`,
    ...published.map((port) => `--publish=0:${port}`),
  );
  const expect = (what: string, check: () => Promise<unknown>) =>
    t.resolves(
      until(what, check, 180).catch(async (error: unknown) => {
        t.comment(await kubectl(['get', 'pods,events']));
        for (const pod of (await kubectl(['get', 'pods', '-o', 'name'])).split('\n'))
          t.comment(await kubectl(['logs', pod, '--all-containers', '--tail=20']).catch(String));
        throw error;
      }),
      what,
    );
  return { kubectl, expect, ports: ports.map(({ port }) => port) };
}

async function request(port: number | undefined, page: string, method = 'GET'): Promise<string> {
  return (
    await fetch(`http://127.0.0.1:${port}${page}`, { method, signal: AbortSignal.timeout(20_000) })
  ).text();
}

await t.test('the DNS filter blocks domains, and knows local names', { ...withNodes, timeout }, async (t) => {
  const { expect, ports } = await start(t, copyExample(t, 'dns-filter'), '53/udp');
  const resolver = new Resolver({ timeout: 2_000, tries: 2 });
  resolver.setServers([`127.0.0.1:${ports[0]}`]);
  await expect('a local name is found', async () =>
    (await resolver.resolve4('printer.home.arpa')).includes('192.0.2.9'),
  );
  await t.rejects(resolver.resolve4('www.ads.example.com'), { code: 'ENOTFOUND' });
});

await t.test('the MQTT gateway shows what a sensor publishes', { ...withNodes, timeout }, async (t) => {
  const recipe = copyExample(t, 'mqtt-gateway');
  await run('npm', ['install', '--omit=optional', '--ignore-scripts', '--no-audit'], {
    cwd: path.dirname(recipe),
  });
  const [loader = '', ...client] = (await debianPrograms('mosquitto-clients'))('usr/bin/mosquitto_pub');
  const { kubectl, expect, ports } = await start(t, recipe, '1883', '80');
  await kubectl(['create', 'secret', 'generic', 'mqtt', '--from-literal=PASSWORD=right']);
  const publish = (password: string) =>
    run(
      loader,
      [
        ...client,
        '-L',
        `mqtt://sensor:${password}@127.0.0.1:${ports[0]}/sensors/oven`,
        '-r',
        '-q',
        '1',
        '-m',
        '180',
      ],
      { timeout: 20_000 },
    );
  await expect('the broker takes a value', () => publish('right'));
  await expect(
    'the flow shows it',
    async () => (await request(ports[1], '/readings')) === '{"sensors/oven":180}',
  );
  await t.rejects(publish('wrong'), /not authorised/);
  t.match(await request(ports[1], '/flows'), /Cannot GET/, 'nobody can edit the flows');
});

await t.test('the web shop keeps an order', { ...withNodes, timeout }, async (t) => {
  const { kubectl, expect, ports } = await start(t, copyExample(t, 'web-shop'), '80');
  const shows = (text: string) =>
    expect(`the page has "${text}"`, async () => (await request(ports[0], '/')).includes(text));
  await shows('Tea: 0 ordered');
  await request(ports[0], '/order/1', 'POST');
  await kubectl(['delete', 'pod', 'database-0']);
  await shows('Tea: 1 ordered');
});
