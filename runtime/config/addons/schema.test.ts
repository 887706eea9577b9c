import t from 'tap';
import { overlaySettings } from '../cluster-settings.ts';
import { configSchema } from '../schema.ts';
import { addonsSchema } from './schema.ts';

t.test('addonsSchema accepts the short forms, and the empty list of released recipes', async (t) => {
  const forms = [['ingress'], { ingress: null }, { ingress: true }, { ingress: {} }, { ingress: false }, []];
  t.strictSame(
    forms.map((form) => addonsSchema.parse(form).ingress?.enabled),
    [true, true, true, true, false, undefined],
  );
  t.notOk(addonsSchema.safeParse(['ingres']).success);
});

t.test(
  'stored settings override single fields of a recipe, also beside those of a later version',
  async (t) => {
    const cluster = { name: 'edge', secret: 'sixteen-characters' };
    const base = configSchema.parse({ cluster, addons: { certificates: { days: 9, domains: 'local' } } });
    const stored = { 'addons.certificates': { enabled: true, days: 7, later: 1 }, 'addons.later': {} };
    t.strictSame(overlaySettings(base, stored).addons, {
      certificates: { ...base.addons.certificates, days: 7 },
    });
  },
);
