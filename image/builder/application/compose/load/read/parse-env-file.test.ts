import t from 'tap';
import { type EnvValues, parseEnvFile } from './parse-env-file.ts';

function parse(lines: readonly string[], isRaw = false): Record<string, string> {
  const values: EnvValues = new Map();
  const lookUp = (name: string) => (name === 'OUTER' ? 'outer' : undefined);
  parseEnvFile({ text: lines.join('\r\n'), name: '.env', isRaw }, values, { lookUp, count() {}, warn() {} });
  return Object.fromEntries([...values].map(([name, { value }]) => [name, value]));
}

await t.test('parseEnvFile reads comments, export and names without a value', async (t) => {
  const lines = ['# a', '', 'export A = a#b # c', 'B: $A', 'OUTER', 'UNSET', 'C='];
  t.strictSame(parse(lines), { A: 'a#b', B: 'a#b', OUTER: 'outer', C: '' });
});

await t.test('parseEnvFile expands escapes and variables only in double quotes', async (t) => {
  const lines = [String.raw`A="\t\"\$OUTER $OUTER" # c`, String.raw`B='\t\' $OUTER'`, 'C="a\nb"'];
  t.strictSame(parse(lines), { A: '\t"$OUTER outer', B: "\\t' $OUTER", C: 'a\nb' });
});

await t.test('parseEnvFile keeps raw values as they are written', async (t) => {
  t.strictSame(parse(['# a', 'A="$OUTER" # b'], true), { A: '"$OUTER" # b' });
});
