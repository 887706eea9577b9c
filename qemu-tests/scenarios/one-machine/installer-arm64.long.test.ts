/** The installer for arm64 starts from a CD, whose boot image has over 32 MiB, and installs a machine. */
import { truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { stageImage, stageLab, waitForConsole } from '../testing/stage.ts';

const [timeout, limitSeconds, diskBytes] = [7_200_000, 2_400, 2 ** 32];
t.setTimeout(timeout);
const image = await stageImage('image/builder/installer/testing/installer-arm64.yaml');
const lab = stageLab(t, image, { memoryMebibytes: 1024 });

await t.test('a blank machine is installed, and starts from its disk', { timeout }, async (t) => {
  const file = path.join(lab.directory, 'blank');
  writeFileSync(file, '');
  truncateSync(file, diskBytes);
  const machine = await lab.addMachine({ image: { ...image, file }, diskBytes });
  const drive = `if=none,id=m,media=cdrom,format=raw,file=${image.file.replace(/raw$/, 'iso')}`;
  // With bootindex=0 the firmware prefers the CD, so only the installer's boot entry leads to the disk.
  const devices = ['-device', 'virtio-scsi-pci', '-device', 'scsi-cd,drive=m,bootindex=0'];
  await machine.powerOn({ extraArguments: ['-drive', drive, ...devices] });
  await waitForConsole(
    machine,
    /Starting from|switch the machine off|CD is not found|Interactive Shell|Kernel panic/,
    limitSeconds,
  );
  if (!t.match(machine.console.lines.join('\n'), /^INSTALLED on \/dev\/vda.*^Starting from/ms)) return;
  await waitForCluster([machine], limitSeconds);
  t.equal((await machine.request('status')).self.state, 'member');
});
