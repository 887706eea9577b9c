/** Asks released agents whether they can take an update of this version, as `trivet update install` does. */
import { writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import t from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { requireStep } from '../../cli/update-step.ts';
import { copiesName } from '../../machine/updates/copies/copy-format.ts';
import { makeContent, makeUpdate } from '../../machine/updates/testing/update.ts';
import { until } from '../../testing/until.ts';
import { unpackReleasedProgram } from './testing/released.ts';
import { makeNodes } from './testing/test-cluster.ts';

t.setTimeout(300_000);

for (const release of ['0.4.0', '0.5.0'] as const)
  t.test(`only a site before the previous release is refused: ${release}`, async (t) => {
    const directory = t.testdir({});
    const program = unpackReleasedProgram(t, releasedCommits[release], directory);
    if (program === null) return;
    const [node] = await makeNodes(t, { size: 1, expect: 1, programOf: () => program });
    node!.start();
    await until('it is a member', async () => (await node!.status()).self.state === 'member');
    const check = async (files: Record<string, Buffer>) => {
      const file = `${directory}/x.update`;
      writeFileSync(file, makeUpdate({ version: '2', content: { ...makeContent('2'), files } }));
      await using handle = await open(file);
      await requireStep(file, handle, node!.socket);
    };
    await t.resolves(check({}), 'an update that the previous release has built');
    const current = check({ [copiesName]: Buffer.from('[]') });
    if (release === '0.5.0') await t.resolves(current);
    else await t.rejects(current, /First install a version that was built with Trivet 0.5.0/);
  });
