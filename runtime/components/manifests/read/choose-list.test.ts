import t from 'tap';
import type { SystemFacts } from '../../nodes/system-facts.ts';
import { chooseList } from './choose-list.ts';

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

t.test('chooseList chooses the list of the highest version that has passed its trial', async (t) => {
  const own = machine('1.2', { manifests: 'b' });
  const cases: readonly (readonly [string, readonly SystemFacts[], string | undefined])[] = [
    ['alone', [], 'b'],
    ['older and equal machines', [machine('1.1', { manifests: 'c' }), own], 'b'],
    ['a newer machine', [machine('1.10', { manifests: 'a' })], 'a'],
    ['a newer machine without manifests', [machine('1.10')], undefined],
    ['a newer machine on trial', [machine('1.10', { state: 'trial', manifests: 'a' })], 'b'],
    ['a newer image without manifests', [machine('2', { name: 'storage' })], 'b'],
    ['a newer image with different manifests', [machine('2', { name: 'storage', manifests: 'a' })], 'a'],
    ['another list with the same version', [machine('1.2', { name: 'bath', manifests: 'c' })], 'c'],
  ];
  for (const [name, others, expected] of cases) {
    t.equal(chooseList([own, ...others])?.manifests, expected, name);
    t.equal(chooseList([...others, own])?.manifests, expected, name);
  }
  t.equal(chooseList([{ ...own, state: 'trial' }]), null);
});
