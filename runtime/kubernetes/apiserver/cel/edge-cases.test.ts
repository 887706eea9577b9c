/** Each expression is true in the CEL environment of Kubernetes 1.36. */
import t from 'tap';
import { compileRule, evaluate } from './rule.ts';
import { bool } from './types.ts';

const expressions = [
  "!has(dyn(null).spec) && !has(dyn('text').spec)",
  "dyn(null).?metadata.labels[?'tier'].orValue('none') == 'none'",
  "!dyn(null)[?'tier'].hasValue()",
  "optional.of(2).orValue({'a': 1}.b) == 2",
  "optional.of(2).or(optional.of({'a': 1}.b)).value() == 2",
  "{'a': dyn(null)}.?a.orValue(1) == null",
  "type(ip('::1')) == net.IP && type(cidr('10.0.0.0/8')) == net.CIDR",
  'type(optional.of(1)) == optional_type',
  "'soup'.indexOf('s', 9) == -1 && 'soup'.lastIndexOf('s', 9) == -1 && 'soup'.indexOf('', 9) == 9",
  "'\\u0085 soup\\ufeff '.trim() == 'soup\\ufeff' && '  '.trim() == ''",
  "'%.0f %.0f %.2f %.1f'.format([4.5, 5.5, -0.125, 0.26]) == '4 6 -0.12 0.3'",
  '9007199254740993 <= 9007199254740992.0',
];

t.test('edge cases of CEL have the results of Kubernetes', async (t) => {
  for (const text of expressions) {
    const compiled = compileRule(text, { variables: {}, results: [bool] });
    const outcome = compiled.kind === 'rule' ? evaluate(compiled.rule, {}, { left: 10_000 }) : compiled;
    t.strictSame(outcome, { kind: 'value', value: true }, text);
  }
});
