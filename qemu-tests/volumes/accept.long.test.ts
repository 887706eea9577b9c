/** The only current copy is lost, and the operator accepts the outdated one. */
import t from 'tap';
import { withNodes } from '../../image/local/up/testing/up-cluster.ts';
import { until } from '../../runtime/testing/until.ts';
import { checkHistory, countAcknowledged } from './history.ts';
import { withStorage } from './with-storage.ts';
import { readWriters, Writers } from './writers.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

t.test('an outdated copy is used only after the guarded command', { ...withNodes, timeout }, (t) =>
  withStorage({ keep: false }, async (lab) => {
    const writers = new Writers(lab, 1);
    const history = () => readWriters(`${lab.outside}/writer-0`);
    const untilShown = (pattern: RegExp) =>
      until(
        `trivet volumes matches ${pattern}`,
        async () => {
          const text = await lab.trivet(['volumes']);
          if (!pattern.test(text)) throw new Error(text);
          return text;
        },
        300,
      );
    await writers.start('replicated', 0);
    await writers.untilWriting();
    const [record] = await writers.untilComplete();
    const writer = lab.machines.find(({ name }) => name === record?.writer)!;
    const other = record!.copies.find(({ node }) => node !== writer.name)!.node;
    const accept = (...words: string[]) =>
      lab.trivet(['volumes', 'accept', 'default/data-writer-0', '--node', other, ...words]);
    t.comment(await untilShown(/default\/data-writer-0 +replicated +128 MiB .*%\) +Healthy .*\(writer\)/));
    await t.rejects(accept('--confirm', 'lab'), /nothing to accept/);

    await lab.breakLinks([{ network: 'tunnel', between: [writer.name, other] }]);
    await writers.untilWriting();
    await writer.cutPower();
    await lab.breakLinks([]);
    t.comment(await untilShown(new RegExp(`Unavailable .*${other} \\(outdated\\)`)));
    await t.rejects(accept(), /Nothing was done.*--confirm lab/);
    await t.rejects(accept('--confirm', 'shop'), /is named lab/);
    t.equal(history().length, 1, 'no pod has read the outdated copy');

    t.match(await accept('--confirm', 'lab'), /is now the current one/);
    await until('the pod writes again', () => countAcknowledged(history().slice(1)) > 0, 300);
    t.match(checkHistory(history()), [/found only 1 to/], 'the checker of the fault run notices this loss');

    writer.powerOn();
    await lab.untilReady();
    t.comment(await untilShown(/Healthy/));
    // The pod may have started on the third machine, if that has got its copy quickly.
    const active = (await writers.untilComplete())[0]?.writer;
    const pods = history().length;
    await lab.machines.find(({ name }) => name === active)!.cutPower();
    await until('the pod writes to the second copy', () => countAcknowledged(history().slice(pods)) > 0, 300);
    t.strictSame(checkHistory(history().slice(1)), [], 'the accepted data has replaced the lost');
  }),
);
