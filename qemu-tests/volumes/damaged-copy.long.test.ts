/** One copy loses a directory, and the writer goes on with all its records, without an operator. */
import { claim, mounted, pod, startOneVolume, untilText } from './one-volume.ts';
import { firstBlockOf, isZeroed, rootInode, zeroBlock } from './rot.ts';

const { lab, writers, step, untilHealthy } = await startOneVolume();

await step('a zeroed root directory is found at the mount, and comes back', async (t, { writer, copy }) => {
  const root = await firstBlockOf(writer, rootInode);
  await writers.scale(0);
  await writers.untilComplete('unmounted');
  await zeroBlock(writer, root);
  // The pod must meet the damaged copy.
  await lab.kubectl(['cordon', copy.name]);
  await writers.scale(1);
  await untilHealthy();
  await lab.kubectl(['uncordon', copy.name]);
  t.strictSame([await isZeroed(writer, root), await isZeroed(copy, root)], [false, false]);
  t.equal(await writer.run(`ls ${mounted}/../lost+found`), '');
  t.match(await lab.trivet(['volumes', 'compare', `default/${claim}`]), /are equal/);
});

await step('a directory that rots under a running pod comes back', async (t, { writer }) => {
  const inode = await writer.run(`cd ${mounted}; mkdir old; echo kept >old/file; sync; stat -c %i old`);
  await zeroBlock(writer, await firstBlockOf(writer, Number(inode)));
  const before = writers.historyOf(pod).length;
  await writer.run(`echo 3 >/proc/sys/vm/drop_caches; ! cat ${mounted}/old/file`);
  await untilText(async () => String(writers.historyOf(pod).length > before), /true/);
  t.equal(await (await untilHealthy()).writer.run(`cat ${mounted}/old/file`), 'kept');
});

await step('a damaged copy that takes over waits for the sound one', async (t, { writer, copy }) => {
  const root = await firstBlockOf(writer, rootInode);
  await zeroBlock(copy, root);
  await writer.cutPower();
  const status = await untilText(() => lab.trivet(['status']), /damaged on/);
  t.match(status.replaceAll(/\s+/g, ' '), `The copy on ${writer.name} has all writes`);
  writer.powerOn();
  const roles = await untilHealthy();
  t.strictSame([await isZeroed(roles.writer, root), await isZeroed(roles.copy, root)], [false, false]);
});

await step(
  'a power cut does not send a zeroed root to the other copy',
  async (t, { writer, copy, third }) => {
    const root = await firstBlockOf(writer, rootInode);
    await zeroBlock(writer, root);
    await writer.cutPower(copy, third);
    for (const machine of lab.machines) machine.powerOn();
    await untilHealthy();
    t.equal(await isZeroed(copy, root), false);
  },
);
