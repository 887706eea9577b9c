import t from 'tap';
import { interpolate } from './interpolate.ts';

const variables = new Map([
  ['SET', 'v'],
  ['EMPTY', ''],
  ['DOLLAR', '$SET'],
]);
const context = { lookUp: (name: string) => variables.get(name), count() {}, warn() {} };

await t.test('interpolate replaces each form', async (t) => {
  const cases = [
    [`$SET.\${SET}x$UNSET`, 'v.vx'],
    [`\${EMPTY-d}|\${EMPTY:-d}|\${UNSET-d}`, '|d|d'],
    [`\${EMPTY+d}|\${EMPTY:+d}|\${UNSET+d}|\${SET:+d}`, 'd|||d'],
    [`\${EMPTY?no}\${SET:-\${UNSET:?no}}`, 'v'],
    [`\${A:-\${B:-$SET}}/\${A:-{"a":1}}`, 'v/{"a":1}'],
    ['$$SET $DOLLAR $(date) $1 $', '$SET $SET $(date) $1 $'],
  ] as const;
  for (const [text, expected] of cases) t.equal(interpolate(text, { file: 'a' }, context), expected, text);
});
