/** A machine behind NAT becomes a site by its bundle alone, and follows requests to restart and update. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import t from 'tap';
import { openDesk } from '../../../image/fleet/sites/testing/desk.ts';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import { servePuts } from '../../../runtime/components/bucket/testing/put-server.ts';
import { until } from '../../../runtime/testing/until.ts';
import { buildRecipe } from '../../trivet-command.ts';
import { formingLimitSeconds, stageLab } from '../testing/stage.ts';

t.setTimeout(7_200_000);

const recipe = path.resolve('qemu-tests/scenarios/testing/fleet-site.yaml');
const file = await buildRecipe(recipe, { quiet: true });
const lab = stageLab(t, openImage(file), {});
const server = await servePuts(t);
await lab.addGateway(1, Number(new URL(server.address).port));
const behindRouter = 'http://10.77.0.2/fleet';
const { trivet, read, write, at, untilReport } = await openDesk(lab.directory, behindRouter);
write({ 'sites.csv': 'site,machines\noslo,1\n' });
assert.match(await trivet('factory batch site.yaml --sites sites.csv --out batch'), /^0 /);
write({
  'fleet/fleet.json': read('fleet/fleet.json').replace(behindRouter, server.address),
  'fleet/all/settings.yaml': 'addons: { fleet: { intervalSeconds: 15 } }',
});
assert.match(await trivet('fleet apply'), /^0 /);
const bundle = at(`batch/oslo/bundles/${readdirSync(at('batch/oslo/bundles'))[0]}/trivet.yaml`);
execFileSync('cp', ['--sparse=always', file, at('card.raw')]);
execFileSync('mcopy', ['-o', '-i', at('card.raw@@1M'), bundle, '::trivet.yaml'], {
  env: { ...process.env, MTOOLS_SKIP_CHECK: '1' },
});
const menu = '{ apiVersion: v1, kind: ConfigMap, metadata: { name: menu }, data: { today: fish } }';
// The recipe's 60 s are too short for a good version on a slow host.
const trial = 'update: { healthSeconds: 600 }';
write({
  'next.yaml': `extends: ${recipe}\nversion: "9.0.0"\n${trial}\nmanifests: [{ content: "${menu}" }]\n`,
});
await buildRecipe(at('next.yaml'), { outputDirectory: at('next'), quiet: true });
assert.match(await trivet('publish updates next --channel stable --share 0'), /^0 /);
await waitForCluster(
  await lab.startMachines(1, { image: { ...openImage(file), file: at('card.raw') } }),
  formingLimitSeconds,
);

await t.test('the site reports its image', async (t) => {
  const report = await untilReport(
    'oslo',
    ({ configuration }) => configuration?.isApplied,
    formingLimitSeconds,
  );
  t.has(report.machines, [{ name: 'oslo-1', system: { state: 'good' } }]);
  t.comment(await trivet('fleet show oslo'));
});

await t.test('the machine restarts once, and its log names the operator', async (t) => {
  for (const action of ['restart', 'support-bundle']) {
    t.match(await trivet(`fleet request oslo ${action}`), /^0 /);
    await untilReport(
      'oslo',
      ({ request }) => request?.action === action && request.state === 'done',
      2 * formingLimitSeconds,
    );
  }
  t.match(await trivet('fleet bundle oslo --out bundle.tgz'), /^0 /);
  const text = gunzipSync(readFileSync(at('bundle.tgz'))).toString();
  t.match(text.match(/^.*ada \(fleet request.*system\.power.*/gm), {
    length: 2,
    0: /sent a request/,
    1: /request has ended .*result=done/,
  });
  t.notOk(text.includes('siteKey'), 'the key has left the boot partition');
});

const rollOut = () => trivet('fleet rollout 9.0.0 --canary oslo --waves 100 --soak 0');
const request = (words: string) => trivet(`fleet request oslo ${words} --wait --stay 0`);
const readMenu = () => trivet('fleet get oslo configmap menu -o yaml --stay 0');
const hasFetched = (name: string) =>
  server.requests.some((line) => line.startsWith(`GET updates/${name}`) && line.endsWith(' 200'));
const untilRelease = (wanted: string) =>
  untilReport(
    'oslo',
    ({ releases }) =>
      releases?.some(({ origin, outcome }) => origin.endsWith(' 9.0.0') && outcome === wanted),
    2_700,
  );

await t.test('a pin holds an offered version back', async (t) => {
  t.match(await rollOut(), /^0 .*in wave 1 of 2/);
  t.match(await request('pin 8'), /^0 /);
  for (const name of readdirSync(at('updates'), { recursive: true }).map((one) => `updates/${one}`))
    if (statSync(at(name)).isFile()) server.files.set(name, readFileSync(at(name)));
  t.match(await request('update'), /^0 /);
  await until('the site has read the index', () => hasFetched('stable.json'), 300);
  const later = Date.now() + 30_000;
  await untilReport('oslo', ({ time }) => time > later);
  t.match(await rollOut(), /Held: oslo/);
  t.notOk(hasFetched('files/'));
});

await t.test('without the pin, the site takes the version', async (t) => {
  for (const action of ['unpin', 'update']) t.match(await request(action), /^0 /);
  t.has((await untilRelease('passed')).machines, [{ system: { version: '9.0.0', state: 'good' } }]);
  t.match(await readMenu(), 'today: fish');
  t.match(await rollOut(), /in wave 2 of 2|is done/);
});

await t.test('a rollback brings the earlier application back', async (t) => {
  t.match(await request('rollback'), /^0 /);
  await untilRelease('undone');
  t.match(await readMenu(), 'today: soup');
});
