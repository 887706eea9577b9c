/**
 * Three machines of the previous release with an SQLite database take the current version, and one falls back
 * once. Unlike `released-site`, they have no addons, so a slow host can emulate them.
 */
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import t from 'tap';
import { releasedCommits } from '../../image/dev/released-versions.ts';
import { askStatus, findForward, waitForCluster } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import type { SystemStatus } from '../../runtime/admin/protocol.ts';
import { previousVersion } from '../../runtime/base/previous-version.ts';
import { protocol } from '../../runtime/base/protocol.ts';
import { version } from '../../runtime/base/version.ts';
import { copyOperatorKey } from '../kubectl-command.ts';
import { readBuildReport, trivet } from '../trivet-command.ts';
import { buildRelease, needsHistory } from './testing/released-image.ts';
import { note } from './testing/shop-visitor.ts';
import { formingLimitSeconds, stageImage, stageLab } from './testing/stage.ts';
import { announcingStarts, useUpTries } from './testing/use-up-tries.ts';

const timeout = 14_400_000;
t.setTimeout(timeout);

const recipe = 'qemu-tests/scenarios/testing/ledger.yaml';
const patiently = <Result>(what: string, look: () => Promise<Result | null>) =>
  waitUntil({ what, limitSeconds: 3_600, pauseMilliseconds: 5_000 }, look).finally(() => note(what));

function untilSystem(machine: Machine, wanted: string, state: SystemStatus['state']) {
  return patiently(`${machine.name} runs ${wanted} (${state}), and has a leader`, async () => {
    const system = (await machine.request('update.status')) as SystemStatus;
    const isWanted = system.version === wanted && system.state === state;
    return isWanted && (await askStatus(machine))?.leader ? system : null;
  });
}

t.test('the database loses no row', { ...needsHistory, timeout }, async (t) => {
  const old = await buildRelease(releasedCommits[previousVersion], recipe);
  const out = path.dirname((await stageImage(recipe)).file);
  const update = path.join(out, readBuildReport(out).files.update);
  const lab = stageLab(t, old, { memoryMebibytes: 1024 });
  const gateway = await lab.addGateway(3);
  const machines = await lab.startMachines(3, announcingStarts);
  await waitForCluster(machines, formingLimitSeconds);
  const keys = copyOperatorKey(lab.directory);
  const operate = async (machine: Machine, ...words: string[]) =>
    trivet([
      ...words,
      '--server',
      `127.0.0.1:${(await findForward(gateway, machine)).peerPort}`,
      '--keys',
      keys,
    ]);
  const install = (machine: Machine, ...words: string[]) =>
    operate(machine, 'update', 'install', update, ...words);

  const acknowledged: string[] = [];
  let sent = 0;
  const write = async (): Promise<readonly string[] | null> => {
    sent += 1;
    const [row, { pagePort }] = [String(sent), gateway.forwards[sent % 3]!];
    const rows = await fetch(`http://127.0.0.1:${pagePort}/cgi-bin/ledger?${row}`, {
      signal: AbortSignal.timeout(30_000),
    })
      .then(async (answer) => (await answer.text()).split('\n'))
      .catch(() => null);
    if (!rows?.includes(row)) return null;
    acknowledged.push(row);
    return rows;
  };
  const expectRows = async (when: string): Promise<void> => {
    const earlier = [...acknowledged];
    const rows = await patiently(`the database takes a row ${when}`, write);
    t.strictSame(
      earlier.filter((row) => !rows.includes(row)),
      [],
      `none of ${earlier.length} rows is lost ${when}`,
    );
  };
  await expectRows('before the update');
  let isWriting = true;
  t.teardown(() => {
    isWriting = false;
  });
  void (async () => {
    for (; isWriting; await pause(15_000, null, { ref: false })) await write();
  })();

  const [first, ...others] = machines as [Machine, Machine, Machine];
  await install(first);
  await untilSystem(first, version, 'trial');
  await useUpTries(first);
  t.has(await untilSystem(first, previousVersion, 'good'), { other: { version, state: 'failed' } });
  await expectRows('after the fallback');

  await Promise.all([
    install(first, '--retry', '--no-restart'),
    ...others.map((one) => install(one, '--no-restart')),
  ]);
  for (const machine of machines) {
    t.not((await askStatus(machine))?.protocol, protocol, 'nothing is migrated yet');
    await machine.reset();
    await untilSystem(machine, version, 'good');
  }
  await patiently(
    'the site is migrated',
    async () => (await askStatus(first))?.protocol === protocol || null,
  );
  await expectRows('after the update');
});
