import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { updateBootLoader } from '../../machine/updates/boot-loader/update-loader.ts';
import { writeEnvironment, writeSlots } from '../../machine/updates/boot-partition.ts';
import { partitionFile } from '../../machine/updates/device.ts';
import { smallUBoot } from '../../machine/updates/testing/u-boot.ts';
import { makeDevice } from '../../machine/updates/testing/update.ts';
import { correctUBoot } from './correct-u-boot.ts';

function makeCard(t: Test, program = smallUBoot) {
  const { device, directory, remounts } = makeDevice({ bootChain: 'u-boot' });
  t.teardown(() => rmSync(directory, { recursive: true }));
  const file = path.join(device.paths.bootPartition, 'u-boot.bin');
  writeFileSync(file, program);
  execFileSync('/usr/sbin/mkfs.fat', ['-C', '-F32', '-s1', partitionFile(device, 'esp'), '34816']);
  return { device, remounts, read: () => readFileSync(file, 'latin1') };
}

t.test('a released card gets the new settings once, and keeps its code', async (t) => {
  const { device, read } = makeCard(t);
  t.has(await updateBootLoader(device, correctUBoot), { ok: true });
  t.match(read().replaceAll('\0', '|'), /;reset\|bootdelay=-2\|stdin=nulldev\|.*\|scriptaddr=0x02400000\|\|/);
  t.equal(read().indexOf('more code'), smallUBoot.indexOf('more code'));
  t.equal(await updateBootLoader(device, correctUBoot), null);
});

t.test('nothing is written during a trial, to another build, or to a damaged partition', async (t) => {
  const [onTrial, foreign, damaged] = [
    makeCard(t),
    makeCard(t, smallUBoot.replace('2025', '2027')),
    makeCard(t),
  ];
  writeSlots(onTrial.device, { good: 'b', trial: 'a', id: '1' });
  writeEnvironment(onTrial.device, 'tries', { tried: '1', count: '1' });
  writeFileSync(partitionFile(damaged.device, 'esp'), Buffer.alloc(4096));
  t.equal(await updateBootLoader(onTrial.device, correctUBoot), null);
  t.match(await updateBootLoader(foreign.device, correctUBoot), { message: /stays/ });
  t.has(await updateBootLoader(damaged.device, correctUBoot), { ok: false });
  t.strictSame(
    [onTrial, foreign, damaged].flatMap(({ remounts }) => remounts),
    [],
  );
});
