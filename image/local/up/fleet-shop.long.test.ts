/** The life of a shop in a fleet, with PostgreSQL, MinIO, and only the commands of the manual. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Test } from 'tap';
import root from 'tap';
import { until } from '../../../runtime/testing/until.ts';
import { withMinio } from '../../fleet/sites/testing/minio.ts';
import { openFleetShop } from './testing/fleet-shop.ts';
import { withNodes } from './testing/up-cluster.ts';

const options = { skip: withNodes.skip || withMinio.skip, timeout: 2_400_000 };
root.setTimeout(2 * options.timeout);

type Shop = Awaited<ReturnType<typeof openFleetShop>>;
const settings = 'addons: { backup: {}, fleet: { intervalSeconds: 5 } }\n';

async function openShop(t: Test, machines: number): Promise<Shop> {
  const shop = await openFleetShop(t, machines);
  await shop.trivet(`fleet create ${shop.minio.address}`);
  shop.write('fleet/all/settings.yaml', settings);
  shop.setSign(1);
  await shop.trivet('factory batch shop.yaml --development --sites sites.csv --out batch-1');
  await shop.register('batch-1');
  t.match(await shop.trivet('fleet check batch-1'), 'for 2 of 2 sites');
  await shop.trivet('fleet apply');
  await shop.flash('batch-1');
  await until('a new shop sells without a command', () => shop.sell('first'), 400);
  return shop;
}

async function backUp(shop: Shop, sale: string): Promise<void> {
  await until('the shop sells', () => shop.sell(sale), 120);
  const done = await until('a backup is made', () => shop.trivet('fleet request oslo backup --wait'), 300);
  await shop.shows('fleet status --json', new RegExp(`"id": "${/backup (\w+) is complete/.exec(done)![1]}"`));
}

/** Customers come all the time. Resolves with the first sale that the shop confirms. */
async function firstSale({ sell }: Shop, name: string): Promise<string> {
  let count = 0;
  await until('the shop sells again', () => sell(`${name}-${++count}`), 900);
  return `${name}-${count}`;
}

root.test('one box gets a release at night, dies, and is replaced', options, async (t) => {
  const shop = await openShop(t, 1);
  const { trivet, shows, minio } = shop;
  await until('the first release needs no window', async () => (await shop.readSign()) === 1, 120);

  const opensAt = Math.ceil(Date.now() / 60_000 + 1) * 60_000;
  const clock = new Intl.DateTimeFormat('en-GB', { timeStyle: 'short', timeZone: 'Asia/Tokyo' });
  const window = `${clock.format(opensAt)}-${clock.format(opensAt + 120_000)}`;
  shop.write(
    'fleet/all/settings.yaml',
    `${settings}updates: { windows: ["${window}"], timeZone: "\${values.zone}" }`,
  );
  shop.setSign(2);
  await trivet('fleet apply');
  t.match(await shows('fleet status', /scheduled at 1/), '1 healthy', 'a site that waits is healthy');
  await until('the release arrives', async () => (await shop.readSign()) === 2, 300);
  t.ok(Date.now() >= opensAt, 'but not before its window');
  await shows('fleet status', /applied at 1 of/);
  await pause(Math.max(0, opensAt + 120_000 - Date.now()));
  shop.setSign(3);
  await trivet('fleet apply');
  await shows('fleet status', /scheduled at 1/);
  await trivet('fleet apply --now');
  await until('--now overrides the window', async () => (await shop.readSign()) === 3, 120);

  await backUp(shop, 'saved');
  await t.rejects(trivet('fleet request oslo restore'), /never replaces the data of a running site/);
  await t.rejects(trivet('fleet replace oslo --out new-1'), /may still be working/);
  await shop.nodes[0]!.stop();
  await pause(8_000);
  t.match(await trivet('fleet replace oslo --out new-1'), /restore the backup \w+ of/);
  t.match(await trivet('fleet status'), 'Its replacement has not reported yet.');
  await shop.register('new-1');
  await shop.flash('new-1');
  const after = await firstSale(shop, 'replaced');
  t.same((await shop.readSales()).sort(), ['first', after, 'saved'], 'no sale came before the restore');
  t.equal(await until('the sign is back', shop.readSign, 120), 3);

  await backUp(shop, 'later');
  t.match(
    await minio.mc('ls s3/shops/backups/oslo/'),
    /0\/\n.* \d{10,}\/\n$/,
    'new backups have a new folder',
  );
  await shows('fleet status', /1 healthy/);

  // The bundle is used again, although the site has newer data than its order names.
  await shop.flash('new-1');
  await shows('fleet status', /oslo +critical.*waits for the restore/);
  await pause(20_000);
  t.notOk(await shop.sell('refused'), 'the blank box sells nothing');
  t.match(await trivet('fleet request oslo restore --wait'), 'begins to restore');
  const last = await firstSale(shop, 'requested');
  t.same((await shop.readSales()).sort(), ['first', 'later', after, last, 'saved']);
});

root.test('three blank machines become the one restored cluster', options, async (t) => {
  const shop = await openShop(t, 3);
  await backUp(shop, 'saved');
  await shop.trivet('fleet replace oslo --cut-off --key other.key --out new-1');
  await shop.register('new-1');
  await shop.flash('new-1');
  const after = await firstSale(shop, 'replaced');
  t.same((await shop.readSales()).sort(), ['first', after, 'saved']);
  t.match(await shop.shows('fleet status --json', /"isHighlyAvailable": true/), '"twin": null');
});
