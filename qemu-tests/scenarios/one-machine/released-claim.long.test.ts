/** A machine with version 0.2.0 and a claim takes the current version, falls back, and takes it again. */
import path from 'node:path';
import t from 'tap';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { version } from '../../../runtime/base/version.ts';
import { copyOperatorKey } from '../../kubectl-command.ts';
import { waitForSystem } from '../../rollback/cell.ts';
import { readBuildReport, trivet } from '../../trivet-command.ts';
import { buildRelease, needsHistory } from '../testing/released-image.ts';
import { stageImage, stageLab } from '../testing/stage.ts';
import { announcingStarts, countLines, useUpTries } from '../testing/use-up-tries.ts';

t.setTimeout(10_800_000);

const recipe = 'qemu-tests/scenarios/testing/till.yaml';
/** Covers a restart and the start of the pod. */
const limitSeconds = 1_200;

t.test('the claim keeps its data under both versions', needsHistory, async (t) => {
  const out = path.dirname((await stageImage(recipe)).file);
  const update = path.join(out, readBuildReport(out).files.update);
  const lab = stageLab(t, await buildRelease('b9ca5c5', recipe), { memoryMebibytes: 768 });
  const { peerPort, pagePort } = (await lab.addGateway(1)).forwards[0]!;
  const machine = await lab.addMachine(announcingStarts);
  await machine.powerOn();
  const server = ['--server', `127.0.0.1:${peerPort}`, '--keys', copyOperatorKey(lab.directory)];
  const expectStart = async (count: number, system: object): Promise<void> => {
    const what = `the pod has started ${count} times`;
    const page = await waitUntil({ what, limitSeconds, pauseMilliseconds: 2_000 }, async () => {
      const answer = await fetch(`http://127.0.0.1:${pagePort}`, { signal: AbortSignal.timeout(5_000) });
      const text = await answer.text();
      return text.length >= count ? text : null;
    });
    t.equal(page, 'x'.repeat(count), what);
    t.has(await waitForSystem(machine, 'the agent answers', () => true), system);
  };

  await expectStart(1, { version: '0.2.0', slot: 'a' });
  await trivet(['update', 'install', update, ...server]);
  await expectStart(2, { version, slot: 'b', state: 'trial' });

  await useUpTries(machine);
  await expectStart(3, { version: '0.2.0', slot: 'a', other: { state: 'failed' } });

  await trivet(['update', 'install', update, '--retry', ...server]);
  await expectStart(4, { version, slot: 'b' });
  await waitForSystem(machine, 'the version is good', ({ state }) => state === 'good');
  t.equal(countLines(machine, /This version has started a container/), 1);
});
