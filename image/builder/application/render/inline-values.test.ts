import t from 'tap';
import { parseRecipe } from '../../recipe/parse.ts';
import type { ApplicationContext } from '../context.ts';
import { readValues } from './chart-values.ts';

/** The values stand in a recipe that another one extends. */
async function read(values: string, defaults: string) {
  const base = parseRecipe(
    `name: a\narchitecture: arm64\ntarget: cloud\ncharts: [{ name: a, chart: a, values: ${values} }]`,
    'base.yaml',
  );
  const { recipe, helmValuesOf } = parseRecipe('name: b', 'b.yaml', base.written, base);
  const warnings: string[] = [];
  const context = { warn: (text: string): void => void warnings.push(text) } as ApplicationContext;
  const [first] = await readValues(recipe.charts[0]!, { asHelm: () => helmValuesOf(0), defaults }, context);
  return { value: JSON.parse(first!.text), warnings };
}

t.test('switches and numbers mean the same as in a values file', async (t) => {
  const { value, warnings } = await read(
    '{ tls: off, mode: 0440, rows: 1_000, db: { enabled: no } }',
    'tls: yes\nrows: 1',
  );
  t.strictSame(value, { tls: false, mode: 0o440, rows: 1000, db: { enabled: false } });
  t.equal(warnings.length, 4);
  t.match(warnings[0], /^values\.tls in line 4 is read as false/);
});

t.test('other values keep their meaning of 0.3.0, with a warning', async (t) => {
  const { value, warnings } = await read(
    '{ fsync: no, pin: 0123, env: [{ value: on }] }',
    'fsync: always\npin: ""',
  );
  t.strictSame(value, { fsync: 'no', pin: 123, env: [{ value: 'on' }] });
  t.match(warnings, [/as text, but a values file would give false/, /^(?!.*123).*decimal/, /env\.0\.value/]);
});

t.test('clear values give no warning', async (t) => {
  t.strictSame(await read('{ enabled: "no", mode: 0o440, on: true }', ''), {
    value: { enabled: 'no', mode: 0o440, on: true },
    warnings: [],
  });
});
