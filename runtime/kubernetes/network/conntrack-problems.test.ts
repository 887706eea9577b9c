import t from 'tap';
import { conntrackProblems } from './conntrack-problems.ts';

t.test('conntrackProblems reports a table that is three quarters full', async (t) => {
  const at = (count: string, max: string) =>
    conntrackProblems((file) => (file.endsWith('max') ? max : count));
  t.strictSame(at('3071\n', '4096\n'), []);
  t.has(at('3072\n', '4096\n'), [{ code: 'ConntrackTableFilling' }]);
  t.strictSame(at('', ''), [], 'the module is not loaded');
  t.strictSame(at('9\n', '0\n'), [], 'there is no limit');
});
