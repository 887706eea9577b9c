/** A machine behind NAT becomes a site by its bundle alone, and restarts when an operator asks for it. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import t from 'tap';
import { waitForCluster } from '../../../image/qemu/lab/observe.ts';
import { openImage } from '../../../image/qemu/machine/image.ts';
import { openDesk } from '../../../image/sites/testing/desk.ts';
import { servePuts } from '../../../runtime/components/fleet/testing/put-server.ts';
import { buildRecipe } from '../../trivet-command.ts';
import { formingLimitSeconds, stageLab } from '../testing/stage.ts';

t.setTimeout(3_600_000);

const file = await buildRecipe('qemu-tests/scenarios/testing/alone.yaml', { quiet: true });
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
      formingLimitSeconds,
    );
  }
  t.match(await trivet('fleet bundle oslo --out bundle.tgz'), /^0 /);
  const text = gunzipSync(readFileSync(at('bundle.tgz'))).toString();
  t.equal(text.match(/ada \(fleet request.*system\.power/g)?.length, 1);
  t.notOk(text.includes('siteKey'), 'the key has left the boot partition');
});
