import t from 'tap';
import { namesIn, planSettings } from './plan-settings.ts';

t.test('planSettings changes only the settings that are or were published', async (t) => {
  const before = {
    'updates.strict': true,
    'addons.ingress': { enabled: true },
    'addons.backup': { enabled: true, keepLast: 1 },
  };
  const current = {
    ...before,
    'roles.voters': 5,
    'addons.backup': { ...before['addons.backup'], region: 'own' },
  };
  t.strictSame(planSettings(current, before, namesIn(before)), []);
  t.strictSame(
    planSettings(current, { 'addons.backup': { enabled: false }, 'node.maxPods': 9 }, namesIn(before)),
    [
      { action: 'unset', key: 'updates.strict' },
      { action: 'unset', key: 'addons.ingress' },
      { action: 'merge', key: 'addons.backup', value: { enabled: false, keepLast: null } },
      { action: 'set', key: 'node.maxPods', value: 9 },
    ],
  );
});
