import t from 'tap';
import { readYaml } from './read-yaml.ts';

t.test('the warning about a repeated << does not say that the last value counts', async (t) => {
  const warnings: string[] = [];
  const { value } = readYaml('<<: { a: 1 }\n<<: { a: 2, b: 2 }\n', 'a.yaml', {
    dialect: { merge: true },
    warn: (text) => warnings.push(text),
  });
  t.strictSame(value, { a: 1, b: 2 });
  t.match(warnings, [/^a\.yaml, line 2: << is repeated, .* write <<: \[\*a, \*b\]/]);
});
