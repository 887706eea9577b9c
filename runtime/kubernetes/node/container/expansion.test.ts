import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import { expand, expandAll } from './expansion.ts';

t.test('expand replaces references like one regular expression over the whole text', async (t) => {
  const variables = new Map([['A', '$(A)$&']]);
  const plainly = (text: string) =>
    text.replace(/\$(?:\$|\(([^)]*)\))/g, (all, name) =>
      name === undefined ? '$' : (variables.get(name) ?? all),
    );
  const texts = fc.string({ unit: fc.constantFrom('$', '(', ')', 'A', '$(A)') });
  await t.resolves(
    fc.assert(
      fc.property(texts, (text) => expand(text, variables) === plainly(text)),
      { numRuns: 2_000 },
    ),
  );
});

t.test('expand and expandAll refuse more text than Linux passes to a program', async (t) => {
  const variables = new Map([['A', 'x'.repeat(100_000)]]);
  t.equal(expand('$(A)'.repeat(20), variables).length, 2_000_000);
  t.throws(() => expand('$(A)'.repeat(100), variables), /more than 6 MiB/);
  t.throws(() => expandAll(Array(100).fill('$(A)'), variables), /more than 6 MiB/);
});
