import t from 'tap';
import { fleet, fleetSiteOf, formatLabels } from './declaration.ts';

t.test('fleetSiteOf gives the name and labels while the addon is enabled', async (t) => {
  const labels = { city: 'São Paulo' };
  const own = { enabled: true, site: 'shop', labels: formatLabels(labels), intervalSeconds: 900 };
  t.strictSame(fleetSiteOf({ addons: { fleet: own } }), { name: 'shop', labels });
  t.equal(fleetSiteOf({ addons: { fleet: { ...own, enabled: false } } }), null);
  t.equal(fleet.settings.labels.validate(own.labels), null);
  for (const bad of ['city', 'a=b=c', 'a=../b', 'a='])
    t.match(fleet.settings.labels.validate([bad]), /KEY=VALUE/);
});
