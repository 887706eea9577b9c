import t from 'tap';
import { runScript } from './testing/script-machine.ts';

for (const [maker, trimmed] of [
  ['0x000003', '/var\n'],
  ['0x000041', ''],
] as const) {
  t.test(`an SD card of the maker ${maker} is ${trimmed ? 'trimmed' : 'left alone'}`, async (t) => {
    const root = t.testdir({
      card: { part: {} },
      sys: { class: { block: { mmcblk0p6: t.fixture('symlink', '../../../card/part') } } },
    });
    const output = runScript('files/usr/lib/trivet/trim-disks', root, {
      'proc/mounts': '/dev/mmcblk0p6 /var ext4 rw 0 0\n/dev/drbd1 /var/lib/volume ext4 rw 0 0',
      'card/device/manfid': maker,
      'card/device/oemid': '0x3432',
      'usr/sbin/fstrim': '#!/bin/sh\necho "$5"',
    });
    t.equal(output, trimmed);
  });
}
