/** Shows that each test which replaces booted scenarios finds a fault in their logic. */
import t from 'tap';
import { copyWithFault } from '../../image/base/testing/faulty-copy.ts';
import { runNode } from '../../image/dev/runner/run-job.ts';
import { withNodes } from '../../image/local/up/testing/up-cluster.ts';
import { replacements } from './replacements.ts';

const timeout = 1_200_000;
t.setTimeout(replacements.length * timeout);

for (const { test, fault, edit, finding } of replacements)
  t.test(`${test} fails if ${fault}`, { ...withNodes, timeout }, async (t) => {
    const { output } = await runNode(
      ['image/dev/run-tests.ts', ...(test.includes('.long.') ? ['--long'] : []), test],
      0,
      {
        directory: copyWithFault(t, [edit]),
        environment: { TAP_BAIL: '1' },
        signal: AbortSignal.timeout(timeout),
        killsLeftovers: true,
      },
    );
    t.match(/^failing .*/m.exec(output)?.[0] ?? 'nothing has failed', finding);
  });
