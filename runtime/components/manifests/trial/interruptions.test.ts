import t from 'tap';
import { runFaults } from '../testing/fault-run.ts';

t.setTimeout(300_000);

t.test('releases get the right verdicts if the leader is lost after each write', (t) =>
  runFaults(t, () => 'leader'),
);
