import path from 'node:path';
import t from 'tap';
import { checkout } from '../../base/checkout.ts';
import { readRecipe } from './parse.ts';
import { requireOperators, warnAbout } from './warnings.ts';

t.test('warnAbout warns of a voucher in the recipe', async (t) => {
  const { recipe } = await readRecipe(path.join(checkout, 'recipes/cloud-x86_64.yaml'));
  const cluster = { ...recipe.cluster!, secret: 'one of my own, long enough' };
  t.same(warnAbout({ ...recipe, cluster }), []);
  const voucher = `v1.e30.${'A'.repeat(86)}.${'A'.repeat(43)}`;
  t.match(warnAbout({ ...recipe, cluster: { ...cluster, voucher } }), [/admits one machine/]);
});

t.test('requireOperators refuses encrypted data that nobody could recover', async (t) => {
  const { recipe } = await readRecipe(path.join(checkout, 'recipes/cloud-x86_64.yaml'));
  const encrypted = { ...recipe, data: { ...recipe.data, encrypt: 'tpm2' as const } };
  for (const operators of [[], undefined])
    t.throws(() => requireOperators({ ...encrypted, operators }), {
      code: 'recipe',
      message: /data\.encrypt: the image has no operator/,
    });
  const operators = [{ name: 'ada', key: 'any' }];
  t.doesNotThrow(() => requireOperators({ ...encrypted, operators }));
  t.doesNotThrow(() => requireOperators({ ...recipe, operators: [] }));
});
