/** PostgreSQL and SQLite go through releases, rollbacks, power cuts and restores while clients write. */
import t from 'tap';
import { runSteps, timeout } from './testing/databases/run-steps.ts';
import { withNodes } from './testing/up-cluster.ts';

t.setTimeout(timeout);

t.test('databases keep every acknowledged row', { ...withNodes, timeout }, (t) => runSteps(t));
