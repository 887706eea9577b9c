import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { planRequest } from '../../../runtime/components/network/plan-request.ts';
import { readSettings } from '../../../runtime/config/machine/read-settings.ts';
import { stringAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { readBootFiles } from '../../media/flash/boot-files.ts';
import { provideBatchKey } from '../factory/key-file.ts';
import { verifyBatch } from '../factory/verify-batch.ts';
import { readSites } from './read-sites.ts';
import { writeSiteBatches } from './site-batches.ts';
import { openTeam } from './testing/team.ts';

t.setTimeout(300_000);
const use = (name: string) => `"\${${name}}"`;

t.test('a batch of sites gives each machine its network, and a label with its set-up password', async (t) => {
  const { at } = await openTeam(t);
  const key = await provideBatchKey(at('factory.key'));
  const make = async (table: string, out: string, hasSetUpPage = true) => {
    const options = { fleet: at('fleet'), directory: at(out), count: 1, cluster: {}, key, hasSetUpPage };
    const run = { now: new Date(), signal: new AbortController().signal, onProgress: () => {} };
    await writeSiteBatches(readSites(table, 'sites.csv').sites, { ...options, ...run });
  };
  const table = `site,machines,address,gateway,wifi,wifi password,value address
bern,2,192.0.2.11/24 192.0.2.12/24,192.0.2.1,shop," =pass word",Main Street`;
  await make(table, 'b1');
  const { manifest, problems } = await verifyBatch(at('b1/bern'), null, () => {});
  t.strictSame(problems, []);
  const fileOf = (index: number) => at(`b1/bern/bundles/${manifest.devices[index]!.id}/machine.yaml`);
  const [first, second] = [0, 1].map(
    (index) => readSettings(readFileSync(fileOf(index), 'utf8'), '').settings,
  );
  t.has(second, {
    network: {
      interfaces: [{ name: 'wlan0', addresses: ['192.0.2.12/24'], gateway: '192.0.2.1' }],
      wifi: { networks: [{ ssid: 'shop', password: ' =pass word' }] },
    },
    setUp: { ssid: 'setup-bern-2' },
  });
  t.not(first!.setUp!.password, second!.setUp!.password);
  const label = at(`b1/bern/labels/${manifest.devices[1]!.id}.svg`);
  t.match(
    readFileSync(label, 'utf8'),
    new RegExp(`>Wi-Fi setup-bern-2<.*>Password ${second!.setUp!.password}<`, 's'),
  );
  t.equal(statSync(label).mode & 0o077, 0);
  for (const file of ['fleet/fleet.json', 'b1/bern/devices.csv', 'b1/bern/manifest.json'])
    for (const secret of ['pass word', second!.setUp!.password])
      t.notMatch(readFileSync(at(file), 'utf8'), secret);

  writeFileSync(at('own.yaml'), 'hostname: own\n');
  const given = {
    config: fileOf(0).replace('/machine.yaml', ''),
    machine: at('own.yaml'),
    values: {},
    cluster: null,
  };
  const flashed = readSettings((await readBootFiles(given, null)).files[1]!.text, '').settings;
  t.has(flashed, { hostname: 'own', setUp: first!.setUp }, 'flash --machine keeps the password');
  writeFileSync(fileOf(1), readFileSync(fileOf(0)));
  t.match((await verifyBatch(at('b1/bern'), null, () => {})).problems, [
    /svg does not match .* the password/,
  ]);

  await t.rejects(
    make('site,machines,address\nbonn,3,192.0.2.11/24', 'b2'),
    /bonn has 3 machines: list one address/,
  );
  await t.rejects(
    make('site,wifi,wifi password\nbonn,shop,tiny', 'b2'),
    /line 2: wifi password: must be 8 to(?!.*tiny)/,
  );
  for (const cell of ['1,23457E+19', '#NAME?'])
    await t.rejects(
      make(`site;wifi;wifi password\nbonn;shop;${cell}`, 'b2'),
      /line 2: wifi password: was changed by a spreadsheet/,
    );
  await make('site\nbonn', 'b2', false);
  t.strictSame(readdirSync(at(`b2/bonn/bundles/${readdirSync(at('b2/bonn/bundles'))[0]}`)), ['trivet.yaml']);
  t.strictSame(
    readSites(table, '', false).ignored,
    ['address', 'gateway', 'wifi', 'wifi password'],
    'as by fleet import',
  );
});

t.test('fleet apply publishes network.yaml as a Secret, which the machines can read', async (t) => {
  const { write, apply, objectAt, received, server } = await openTeam(t);
  write({
    'fleet/all/values.yaml': 'key: "00123456"',
    'fleet/all/network.yaml': `dns: [192.0.2.53]\nwifi: { networks: [{ ssid: ${use('site.name')}, password: ${use('values.key')} }] }`,
    'fleet/sites/oslo/network.yaml': 'dns: []\nmachines: [{ name: oslo-1, interfaces: [{ name: eth0 }] }]',
    'fleet/sites/rome/network.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: network }',
  });
  t.notMatch(JSON.stringify(await apply()), '00123456');
  const text = stringAt(objectAt('oslo', 'Secret'), 'stringData', 'network.yaml');
  t.hasStrict(planRequest(text, 'oslo-1', ['oslo-1']), {
    fields: {
      wifi: { networks: [{ ssid: 'oslo', password: '00123456' }] },
      interfaces: [{ name: 'eth0' }],
    },
    probes: [new URL(server.address).host],
  });
  t.strictSame(JSON.parse(text).dns, [], 'a later folder replaces a field');
  t.notMatch(JSON.stringify(received('oslo').settings), '00123456');
  t.ok(objectAt('rome', 'ConfigMap'), 'a manifest can have this name too');
  write({ 'fleet/all/values.yaml': 'key: tiny' });
  await t.rejects(apply(), /network.yaml: wifi.networks\[0\].password: must be 8 to(?!.*tiny)/);
  write({ 'fleet/all/values.yaml': 'key: "00123456"', 'fleet/all/settings.yaml': 'network: { dns: [] }' });
  await t.rejects(apply(), /network\.yaml/);
});
