/** The steps of `../databases.long.test.ts` that depend on the versions of images, and on their updates. */
import t from 'tap';
import { runSteps, timeout } from '../testing/databases/run-steps.ts';
import { withNodes } from '../testing/up-cluster.ts';

t.setTimeout(timeout);

t.test('databases keep every acknowledged row through updates', { ...withNodes, timeout }, (t) =>
  runSteps(t, { hasSlots: true, chosen: /migration|image/ }),
);
