import t from 'tap';
import { makeSite } from '../../../runtime/components/fleet/testing/reports.ts';
import { readSites } from './read-sites.ts';
import { planReplacement } from './replacement-devices.ts';

const site = { ...makeSite('oslo').entry, hasOwnNetwork: true as const };
const old = { site, machines: [{ name: 'back-office', isWitness: false }], published: null };
const [row] = readSites(
  'site,address,wifi,wifi password\noslo,192.0.2.11/24,shop,first words',
  'sites.csv',
).sites;

t.test('planReplacement refuses to drop the network of the batch', async (t) => {
  t.throws(() => planReplacement(old, null, undefined), /--sites FILE/);
});

t.test('planReplacement keeps name and address, and takes the published Wi-Fi', async (t) => {
  const wifi = { networks: [{ ssid: 'shop', password: 'second words' }] };
  const stringData = { 'network.yaml': JSON.stringify({ wifi }) };
  const items = [{ kind: 'Secret', metadata: { name: 'trivet-network' }, stringData }];
  const published = { labels: {}, readers: [], settings: {}, manifests: JSON.stringify({ items }) };
  t.match(planReplacement({ ...old, published }, row!, undefined), [
    { name: 'back-office', settings: { network: { wifi, interfaces: [{ addresses: ['192.0.2.11/24'] }] } } },
  ]);
});
