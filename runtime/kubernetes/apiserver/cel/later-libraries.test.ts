import t from 'tap';
import { toJson } from './json-values.ts';
import { compileRule, evaluate, requestCostLimit } from './rule.ts';
import { dyn } from './types.ts';

function run(text: string, hasPatchTypes = true): unknown {
  const compiled = compileRule(text, { variables: {}, results: [dyn], hasPatchTypes });
  if (compiled.kind === 'fault') return compiled.message;
  const outcome = evaluate(compiled.rule, {}, { left: requestCostLimit });
  if (outcome.kind === 'value') return toJson(outcome.value);
  return outcome.kind === 'error' ? outcome.message : outcome.kind;
}

t.test('semantic versions are parsed and ordered', async (t) => {
  const rising = ['1.0.0-2', '1.0.0-11', '1.0.0-rc', '1.0.0-rc.1', '1.0.0-rc.a', '1.0.0', '1.2.0', '1.10.0'];
  for (const [left, a] of rising.entries())
    t.strictSame(
      run(`${JSON.stringify(rising)}.map(b, semver('${a}').compareTo(semver(b)))`),
      rising.map((_, right) => Math.sign(left - right)),
    );
  const texts = "['v1.2', '01.2.3', '1', '1.2-rc', '1.2.3-01', '1.2.3+a..b', '1..3', '', '1.2.3-a+b']";
  t.strictSame(run(`${texts}.filter(one, isSemver(one))`), ['1.2.3-a+b']);
  t.strictSame(run(`${texts}.filter(one, isSemver(one, true))`), ['v1.2', '01.2.3', '1', '1.2.3-a+b']);
  t.equal(run("semver('v1.02', true) == semver('1.2.0+x') && semver('1.2.3').minor() == 2"), true);
});

t.test('lists are sorted, cut and flattened within the budget', async (t) => {
  for (const [text, wanted] of [
    ['[3, 1, 2, 1].distinct().sort().reverse().slice(0, 2)', [3, 2]],
    ["['ccc', 'a', 'bb'].sortBy(one, size(one))", ['a', 'bb', 'ccc']],
    ['[[[1], [2]], [[3]]].flatten()', [[1], [2], [3]]],
    ['[[[1], [2]], [[3]]].flatten(2)', [1, 2, 3]],
    ['[lists.range(3).last(), lists.range(0).first()].unwrapOpt()', [2]],
    ['[1].slice(0, 2)', 'cannot slice(0, 2), list is length 1'],
    ['lists.range(1000000000000)', 'exhausted'],
    ['lists.range(100000).distinct()', 'exhausted'],
  ] as const)
    t.strictSame(run(text), wanted, text);
});

t.test('only mutations can construct objects and patches', async (t) => {
  t.strictSame(run('Object{spec: Object.spec{a__dash__b: 1, ?c: optional.none()}}'), { spec: { 'a-b': 1 } });
  t.strictSame(run("JSONPatch{op: 'remove', path: jsonpatch.escapeKey('a/~')}"), {
    op: 'remove',
    path: 'a~1~0',
  });
  t.match(run('JSONPatch{op: 1, paht: 2}'), /field 'op' is 'string'.*undefined field 'paht'/s);
  t.match(run('Pod{}'), /undeclared reference to 'Pod'/);
  t.match(run('Object{}', false), /Syntax error/);
});
