import t from 'tap';
import type { Recipe } from './schema.ts';
import { requireWindow } from './warnings.ts';

const check =
  (expect: number, updates: object, source: string | null = 'https://updates.example/') =>
  () =>
    requireWindow({ cluster: { expect }, agent: { updates }, update: source ? { source } : {} } as Recipe);

t.test('a small site with an update source needs a window, or updates by hand', async (t) => {
  t.throws(check(2, { automatic: true, windows: [] }), /windows.*automatic: false/);
  t.doesNotThrow(check(1, { windows: ['02:00-05:00'] }));
  t.doesNotThrow(check(1, { automatic: false }));
  t.doesNotThrow(check(1, {}, null));
  t.doesNotThrow(check(3, {}));
});
