import t from 'tap';
import type { SystemFacts } from '../rollout/system-facts.ts';
import { isInForce } from './choose-list.ts';

const own = { name: 'kitchen', version: '1.2', hash: 'b' };

function machine(version: string, more: Partial<SystemFacts> = {}): SystemFacts {
  return {
    name: 'kitchen',
    architecture: 'x86_64',
    target: 'cloud',
    version,
    state: 'good',
    other: null,
    problem: null,
    holds: null,
    source: null,
    ...more,
  };
}

t.test('isInForce accepts only the list of the highest version', async (t) => {
  const cases: readonly (readonly [string, SystemFacts | null, readonly SystemFacts[], boolean])[] = [
    ['alone', machine('1.2'), [], true],
    ['older and equal machines', machine('1.2'), [machine('1.1'), machine('1.2', { manifests: 'b' })], true],
    ['a newer machine', machine('1.2'), [machine('1.10')], false],
    ['a newer machine on trial', machine('1.2'), [machine('1.10', { state: 'trial' })], true],
    ['this machine is on trial', machine('1.2', { state: 'trial' }), [], false],
    ['this machine has not published its new version', machine('1.1'), [], false],
    ['this machine has published nothing', null, [], false],
    ['a newer image without manifests', machine('1.2'), [machine('2', { name: 'storage' })], true],
    ['a newer image with others', machine('1.2'), [machine('2', { name: 'storage', manifests: 'a' })], false],
  ];
  for (const [name, published, others, expected] of cases)
    t.equal(isInForce(own, published, others), expected, name);
});

t.test('isInForce accepts one of two lists with the same version', async (t) => {
  const other = { name: 'bath', version: '1.2', hash: 'c' };
  t.notOk(isInForce(own, machine('1.2'), [machine('1.2', { name: 'bath', manifests: 'c' })]));
  t.ok(isInForce(other, machine('1.2', { name: 'bath' }), [machine('1.2', { manifests: 'b' })]));
});
