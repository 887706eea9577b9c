/** A machine with version 0.4.0 refuses the current version, says why, and serves as before. */
import path from 'node:path';
import t from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { version } from '../../../runtime/base/version.ts';
import { Command } from '../../../runtime/testing/command.ts';
import { unpackReleasedProgram } from '../../../runtime/tests/integration/testing/released.ts';
import { copyOperatorKey } from '../../kubectl-command.ts';
import { waitForSystem } from '../../rollback/cell.ts';
import { readBuildReport, trivet } from '../../trivet-command.ts';
import { buildRelease, needsHistory } from '../testing/released-image.ts';
import { stageImage, stageLab } from '../testing/stage.ts';
import { announcingStarts, countLines } from '../testing/use-up-tries.ts';

t.setTimeout(10_800_000);

const recipe = 'qemu-tests/scenarios/testing/till.yaml';
/** Covers a restart and the start of the pod. */
const limitSeconds = 1_200;

t.test('the update fails its trial before a pod starts', needsHistory, async (t) => {
  const program = unpackReleasedProgram(t, releasedCommits['0.4.0'], t.testdir());
  if (program === null) return;
  const out = path.dirname((await stageImage(recipe)).file);
  const update = path.join(out, readBuildReport(out).files.update);
  const lab = stageLab(t, await buildRelease(releasedCommits['0.4.0'], recipe), { memoryMebibytes: 768 });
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

  const advice = /First update every machine to Trivet 0\.5\.0/;
  const released = new Command('trivet', [program], { suffix: server, timeout: limitSeconds * 1_000 });

  await expectStart(1, { version: '0.4.0', slot: 'a' });
  await t.rejects(
    trivet(['update', 'install', update, ...server]),
    { message: /0\.5\.0/ },
    'the command sends nothing',
  );
  await released.output(['update', 'install', update]);
  await expectStart(2, { version: '0.4.0', slot: 'a', other: { version, state: 'failed' } });
  t.ok(countLines(machine, advice) > 0, 'the console has the step to take');
  t.equal(countLines(machine, /Linux version/), 3, 'the version has had one try');
  t.match(await released.output(['logs', '--previous']), advice, 'so has the log that version 0.4.0 shows');
});
