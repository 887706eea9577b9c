/**
 * Cuts the power under load, and checks that no acknowledged write is lost. `npm run powercut` does this many
 * times.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { seededRandom } from '../../../runtime/raft/testing/seeded-random.ts';
import { Chain, type CutOptions } from '../../powercut/chain.ts';
import { describeCut } from '../../powercut/run.ts';
import { aloneRecipe, stageImage } from '../testing/stage.ts';

t.setTimeout(5_400_000);

const image = await stageImage(aloneRecipe);
const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
t.teardown(() => {
  if (t.passing()) rmSync(directory, { recursive: true, force: true });
  else t.comment(`files kept in ${directory}`);
});

const maxCuts = 4;
const seed = Date.now() % 1_000_000;
const chain = new Chain({ name: 'disk', directory, image, random: seededRandom(seed) });

/**
 * A cut can come before the first acknowledged write. Then cut again: `cutOnce` first checks the disk that
 * the last cut left.
 */
async function cutAfterWrites(t: Test, options: CutOptions): Promise<void> {
  let acknowledged = 0;
  for (let cut = 1; acknowledged === 0 && cut <= maxCuts; cut += 1) {
    const report = await chain.cutOnce(options);
    t.comment(describeCut(report, cut, maxCuts));
    acknowledged = report.acknowledged;
  }
  t.ok(acknowledged > 0, 'the machine has written before the last cut');
}

await t.test('acknowledged writes survive a power cut', async (t) => {
  t.comment(`seed ${seed}`);
  await cutAfterWrites(t, { underLoad: true });
  await chain.checkLast();
});

await t.test('the test detects a disk that lies about flushes', async (t) => {
  await cutAfterWrites(t, { liesAboutFlushes: true });
  await t.rejects(chain.checkLast(), { name: 'LossError', message: /was acknowledged/ });
});
