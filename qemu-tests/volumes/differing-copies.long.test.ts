/** Nothing shows which copy is right, so both stay as they are until an operator chooses. */
import { claim, mounted, pod, startOneVolume, untilText } from './one-volume.ts';
import { firstBlockOf, isZeroed, rootInode, zeroBlock } from './rot.ts';

const { lab, writers, step, untilHealthy } = await startOneVolume();
const title = `default/${claim}`;
const compare = () => lab.trivet(['volumes', 'compare', title]);
const status = async () => (await lab.trivet(['status']).catch(String)).replaceAll(/\s+/g, ' ');
const accept = (node: string) => lab.trivet(['volumes', 'accept', title, '--node', node, '--confirm', 'lab']);

await step('a changed block of a file is reported, and both versions stay', async (t, { writer, copy }) => {
  const inode = await writer.run(`cd ${mounted}; echo kept >file; sync; stat -c %i file`);
  const block = await firstBlockOf(writer, Number(inode));
  await zeroBlock(writer, block);
  writers.hurry(true);
  await t.rejects(compare(), /differ in one block/, 'writes during the comparison do not count');
  writers.hurry(false);
  await untilText(status, new RegExp(`both copies are kept.*trivet volumes accept ${title} --node`));

  await copy.cutPower();
  await writers.untilWriting();
  copy.powerOn();
  await untilHealthy();
  t.strictSame([await isZeroed(writer, block), await isZeroed(copy, block)], [true, false]);

  const before = writers.historyOf(pod).length;
  await accept(copy.name);
  await untilText(async () => String(writers.historyOf(pod).length > before), /true/);
  t.equal(await (await untilHealthy()).writer.run(`cat ${mounted}/file`), 'kept');
  t.match(await compare(), /are equal/);
  await untilText(status, /^(?!.*differ in)/);
});

await step('the next mount finds out that the other copy is the damaged one', async (t, { writer, copy }) => {
  const root = await firstBlockOf(writer, rootInode);
  await zeroBlock(copy, root);
  await t.rejects(compare(), /differ in one block/);
  await writers.scale(0);
  await writers.untilComplete('unmounted');
  await lab.kubectl(['cordon', copy.name]);
  await writers.scale(1);
  await untilHealthy();
  await lab.kubectl(['uncordon', copy.name]);
  t.equal(await isZeroed(copy, root), false);
  await untilText(status, /^(?!.*differ in)/);
});

await step('a volume whose folder is lost on both copies never starts empty', async (t, { writer, copy }) => {
  const root = await firstBlockOf(writer, rootInode);
  await writers.scale(0);
  await writers.untilComplete('unmounted');
  for (const machine of [writer, copy]) await zeroBlock(machine, root);
  const before = writers.historyOf(pod).length;
  await writers.scale(1);
  const text = await untilText(status, /has not brought the volume's folder back/);
  const [, node = ''] = /volumes accept \S+ --node ([\w-]+)/.exec(text) ?? [];
  t.equal(writers.historyOf(pod).length, before);
  t.ok(
    await isZeroed(node === writer.name ? copy : writer, root),
    'the repair has not reached the other copy',
  );
  await accept(node);
  await t.resolves(untilHealthy());
});
