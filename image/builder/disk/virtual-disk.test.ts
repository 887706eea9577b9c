import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import t from 'tap';
import { encodeTable } from '../../../runtime/base/formats/gpt/gpt.ts';
import { architectureOf } from '../../base/architecture.ts';
import { derivedUuid } from '../plan/plan.ts';
import { writeFormat } from './formats.ts';
import { checkFormats, virtualSizeOf } from './plan-formats.ts';
import { noise, runForeign, sparseFile } from './testing/small-disk.ts';

const [mebibyte, gibibyte] = [2 ** 20, 2 ** 30];
const directory = t.testdir({ again: {} });
const at = (name: string): string => `${directory}/${name}`;
const options = { raw: makeDisk('raw', 5 * mebibyte), sha256: 'ab'.repeat(32), sourceDateEpoch: 2e9 };

/** The disk has boot code in its first sector and before its partition. */
function makeDisk(name: string, sizeBytes: number): string {
  const guid = derivedUuid('test');
  const partitions = [{ name: 'esp', type: guid, guid, firstLba: 2048, sectors: 4096 }];
  const { primary, backup } = encodeTable({ diskGuid: guid, partitions }, sizeBytes / 512);
  sparseFile(at(name), sizeBytes, [
    { at: 0, bytes: primary },
    { at: 0, bytes: noise(440, 'code') },
    { at: primary.length, bytes: Buffer.alloc(2 * mebibyte, 'content') },
    { at: sizeBytes - backup.length, bytes: backup },
  ]);
  return at(name);
}

t.test('an enlarged disk equals one that was partitioned at that size', async (t) => {
  // qemu-img reads all zeros of a VHD and a VHDX, so these are small.
  for (const [format, driver, sizeBytes] of [
    ['qcow2', 'qcow2', 5 * gibibyte],
    ['vmdk', 'vmdk', 5 * gibibyte],
    ['vhd', 'vpc', 64 * mebibyte],
    ['vhdx', 'vhdx', 64 * mebibyte],
  ] as const) {
    await writeFormat(format, at(format), { ...options, sizeBytes });
    const files = [makeDisk('large', sizeBytes), at(format)];
    t.equal(
      runForeign('qemu-img', 'compare', '-f', 'raw', '-F', driver, ...files),
      'Images are identical.\n',
      format,
    );
    t.ok(statSync(at(format)).blocks * 512 < 10 * mebibyte, 'the room for data takes no space');
  }
});

t.test('a VHDX finds its blocks behind the entries of sector bitmaps', async (t) => {
  for (const sizeBytes of [4 * gibibyte, 4 * gibibyte + mebibyte, 200 * gibibyte]) {
    await writeFormat('vhdx', at('vhdx'), { ...options, sizeBytes });
    t.match(runForeign('qemu-io', '-r', '-c', `read -v ${sizeBytes - 512} 8`, at('vhdx')), /EFI.PART/);
  }
});

t.test('an OVA is reproducible, and its descriptor and manifest match its disk', async (t) => {
  for (const name of ['a.ova', 'again/a.ova'])
    await writeFormat('ova', at(name), { ...options, sizeBytes: gibibyte });
  t.ok(readFileSync(at('a.ova')).equals(readFileSync(at('again/a.ova'))));
  t.equal(runForeign('tar', '-xvf', at('a.ova'), '-C', directory), 'a.ovf\na.mf\ndisk.vmdk\n');
  runForeign('qemu-img', 'compare', '-f', 'raw', makeDisk('large', gibibyte), at('disk.vmdk'));
  const lineOf = (name: string) => `SHA256(${name})= ${hash('sha256', readFileSync(at(name)))}\n`;
  t.equal(readFileSync(at('a.mf'), 'utf8'), lineOf('a.ovf') + lineOf('disk.vmdk'));
  const descriptor = readFileSync(at('a.ovf'), 'utf8');
  t.match(descriptor, `ovf:href="disk.vmdk" ovf:size="${statSync(at('disk.vmdk')).size}"`);
  t.match(descriptor, `ovf:capacity="${gibibyte}"`);
});

t.test('virtual disks get room for containers, and impossible ones are refused', async (t) => {
  const plan = {
    espBytes: 96 * mebibyte,
    slotBytes: 192 * mebibyte,
    verityBytes: 3 * mebibyte,
    architecture: architectureOf('arm64'),
  };
  const large = { ...plan, slotBytes: gibibyte };
  t.equal(virtualSizeOf('qcow2', plan), 2 * gibibyte);
  t.equal(virtualSizeOf('gce', large), 4 * gibibyte);
  t.equal(virtualSizeOf('vhdx', plan), 20 * gibibyte);
  t.equal(virtualSizeOf('vhdx', plan, 8 * gibibyte), 8 * gibibyte);
  t.throws(() => checkFormats(['vhd'], large, 2 * gibibyte), /sizes.disk .* 4G or more/);
  t.throws(() => checkFormats(['ova'], plan), /use vmdk for arm64/);
});
