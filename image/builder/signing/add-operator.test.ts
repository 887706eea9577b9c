import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { parse } from 'yaml';
import { readOperatorKey } from '../../../runtime/cluster/operator/operator-key.ts';
import { checkPartialConfig } from '../../../runtime/config/partial.ts';
import { planImage } from '../plan/plan.ts';
import { parseRecipe } from '../recipe/parse.ts';
import { formatResolvedRecipe, resolveRecipe } from '../recipe/resolve.ts';
import { addOperator } from './add-operator.ts';

const recipe = (more: string) =>
  parseRecipe(
    `name: edge\narchitecture: x86_64\ntarget: cloud\ncluster: { name: lab, secret: 0123456789abcdef }\n${more}`,
    'r.yaml',
  );

t.test(
  'addOperator creates a missing key once, and a rebuild from the resolved recipe does not need the key file',
  async (t) => {
    const keys = path.join(t.testdir({}), 'keys');
    const printed: string[] = [];
    const first = addOperator(recipe(''), keys, (text) => printed.push(text));
    t.match(printed, [
      /^made an operator key, .*operator\.key \(SHA256:[0-9a-f]{64}\): it gives full access/,
    ]);
    const { publicKey } = readOperatorKey(keys);
    const { configuration } = planImage(first, '1.0');
    t.same(parse(configuration).operators, [{ name: 'operator', key: publicKey }]);
    t.doesNotThrow(() => checkPartialConfig(configuration, 'c.yaml'), 'a device accepts the configuration');
    t.same(
      planImage(
        addOperator(recipe(''), keys, (text) => printed.push(text)),
        '1.0',
      ),
      planImage(first, '1.0'),
    );
    t.equal(printed.length, 1);
    // Build again from the resolved recipe without any key, like `trivet verify --rebuild`.
    const written = formatResolvedRecipe(first, planImage(first, '1.0'));
    t.notMatch(written, 'PRIVATE');
    const again = addOperator(
      await resolveRecipe(parseRecipe(written, 'e.yaml'), '/nonexistent/e.yaml'),
      '/proc/nobody-may-write-here',
      () => t.fail('a key was made'),
    );
    t.equal(planImage(again, '9').configuration, configuration);
  },
);

t.test('addOperator does not change a recipe that sets "operators", even to an empty list', async (t) => {
  const fail = (): void => void t.fail('a key was made');
  const none = addOperator(recipe('operators: []\n'), '/proc/nobody-may-write-here', fail);
  t.match(planImage(none, '1').configuration, 'operators: []');
});

t.test('addOperator says what to do when no key can be made, and refuses a damaged key', async (t) => {
  const directory = t.testdir({ file: '' });
  t.throws(() => addOperator(recipe(''), path.join(directory, 'file'), () => {}), {
    code: 'keys',
    message: /cannot be written to .*operators: \[\]/,
  });
  mkdirSync(path.join(directory, 'bad'));
  writeFileSync(path.join(directory, 'bad/operator.key'), 'x');
  t.throws(() => addOperator(recipe(''), path.join(directory, 'bad'), () => {}), { code: 'keys' });
});
