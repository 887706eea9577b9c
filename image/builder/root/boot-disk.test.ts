/**
 * Runs the initrd's search for the boot disk in this machine's shell, with files in place of sysfs and disks.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';

interface Disk {
  /** Its directory below the PCI root, which ends with its name. */
  readonly at: string;
  /** Default: slot a has the wanted root. */
  readonly slot?: 'b' | 'none';
  readonly hasData?: true;
  readonly guidEnd?: string;
  /** It appears after this many tenths of a second. */
  readonly late?: number;
}

interface Firmware {
  /** The boot entry's device path, in hexadecimal. */
  readonly path?: string;
  readonly guid?: string;
  readonly commandLine?: string;
  readonly piMode?: number;
}

const root = 'ab'.repeat(16);
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');
const after = (offset: number, bytes: Buffer): Buffer => Buffer.concat([Buffer.alloc(offset), bytes]);

function search(top: string, disks: readonly Disk[], firmware: Firmware): string {
  const write = (file: string, content: string | Buffer): void => {
    mkdirSync(path.dirname(path.join(top, file)), { recursive: true });
    writeFileSync(path.join(top, file), content);
  };
  for (const { at, slot = 'a', hasData, guidEnd = '', late } of disks) {
    const [name, directory] = [path.basename(at), `sys/devices/pci0000:00/${at}`];
    ['esp', 'root-a', 'verity-a', 'root-b', 'verity-b', ...(hasData ? ['data'] : [])].forEach(
      (label, index) => {
        write(`${directory}/${name}p${index}/uevent`, `PARTNAME=${label}\n`);
        write(`dev/${name}p${index}`, after(1072, hex(label === `root-${slot}` ? root : '')));
      },
    );
    write(`dev/${name}`, after(1048, hex(guidEnd)));
    const port = /.*\/ata(\d)/.exec(directory);
    if (port) write(`${port[0]}/ata_port/ata/port_no`, `${port[1]}\n`);
    const list = path.join(top, late ? `late-${late}` : 'sys/block');
    mkdirSync(list, { recursive: true });
    symlinkSync(path.join(top, directory), path.join(list, name));
  }
  const variable = (name: string, bytes: Buffer) =>
    write(`sys/firmware/efi/efivars/${name}`, after(4, bytes));
  if (firmware.path) {
    variable('BootCurrent-8be4df61-93ca-11d2-aa0d-00e098032b8c', hex('1a00'));
    variable(
      'Boot001A-8be4df61-93ca-11d2-aa0d-00e098032b8c',
      hex(`01000000 0000 5500 0001 0000 ${firmware.path} 7fff0400`),
    );
  }
  if (firmware.guid)
    variable(
      'LoaderDevicePartUUID-4a67b082-0a4c-41cf-b6c7-440b29bb8c4f',
      Buffer.from(firmware.guid, 'utf16le'),
    );
  if (firmware.piMode)
    write('sys/firmware/devicetree/base/chosen/bootloader/boot-mode', after(3, Buffer.of(firmware.piMode)));
  const script = `. "$0"; load_disk_drivers() { :; }
    usleep() { [ ! -d "$top/late-$tenths" ] || mv "$top/late-$tenths"/* "$top/sys/block"; }
    wait_for_boot_disk && echo "$DISK, slot $SLOT, after $tenths" || echo "$PROBLEM"`;
  const env = { PATH: process.env.PATH, top, root, command_line: firmware.commandLine };
  return execFileSync('sh', ['-c', script, path.join(import.meta.dirname, 'initrd/boot-disk')], {
    env,
    encoding: 'utf8',
  }).trim();
}

/** @param devices each with the bytes of its function and its device */
const pci = (...devices: string[]) =>
  `02010c00 d041030a 00000000 ${devices.map((one) => `01010600 ${one}`).join('')}`;
const nvme = { at: '0000:00:1c.4/0000:03:00.0/nvme/nvme0/nvme0n1' };
const nvmePath = `${pci('041c', '0000')} 03171000 01000000 0000000000000000`;
const sata = (port: number, name: string) => ({
  at: `0000:00:17.0/ata${port}/host0/target0:0:0/0:0:0:0/block/${name}`,
});
const scsi = (unit: number, name: string) => ({
  at: `0000:00:05.0/virtio2/host2/target2:0:0/2:0:0:${unit}/block/${name}`,
});
const stick = { at: '0000:00:14.0/usb2/2-1/2-1:1.0/host6/target6:0:0/6:0:0:0/block/sdc' };
const card = { at: 'platform/mmc_host/mmc0/mmc0:1/block/mmcblk0' };
const shortPath = `04012a00 ${'00'.repeat(38)}`;
const hasData = true;

const cases: readonly (readonly [what: string, readonly Disk[], Firmware, RegExp])[] = [
  ['takes the only disk at once', [{ ...nvme, slot: 'b' }], {}, /^nvme0n1, slot b, after 0$/],
  ['ignores another version', [{ ...card, slot: 'none', hasData }, nvme], {}, /^nvme0n1/],
  [
    'follows a path across a bridge',
    [{ ...card, hasData }, nvme],
    { path: nvmePath },
    /^nvme0n1, slot a, after 0$/,
  ],
  [
    'tells SATA ports apart',
    [sata(1, 'sda'), { ...sata(3, 'sdb'), late: 5 }],
    { path: `${pci('0017')} 03120a00 0200ffff0000` },
    /^sdb/,
  ],
  [
    'tells SCSI units apart',
    [scsi(0, 'sda'), scsi(1, 'sdb')],
    { path: `${pci('0005')} 03020800 00000100` },
    /^sdb/,
  ],
  [
    'waits for a slow stick behind a hub',
    [
      { ...nvme, hasData },
      { ...stick, late: 40 },
    ],
    { path: `${pci('0014')} 03050600 0100 03050600 0200` },
    /^sdc/,
  ],
  [
    'finds an installed disk by its GUID',
    [
      { ...nvme, guidEnd: '8abc0123456789ef' },
      { ...stick, hasData },
    ],
    { path: shortPath, guid: '00000000-0000-4000-8ABC-0123456789EF' },
    /^nvme0n1/,
  ],
  [
    'takes the GUID from GRUB',
    [
      { ...nvme, guidEnd: '8abc0123456789ef' },
      { ...stick, hasData },
    ],
    { commandLine: 'quiet trivet.esp=00000000-0000-4000-8abc-0123456789ef more' },
    /^nvme0n1/,
  ],
  [
    'follows the firmware of a Raspberry Pi',
    [
      { ...card, hasData },
      { ...nvme, late: 3 },
    ],
    { piMode: 6 },
    /^nvme0n1/,
  ],
  ['boots after a loader from the network', [nvme], { path: `${pci('061f')} 030b0400` }, /^nvme0n1/],
  ['boots with a damaged entry', [nvme], { path: '01010000' }, /^nvme0n1/],
  ['boots with a truncated node for the PCI root', [nvme], { path: '02010400' }, /^nvme0n1/],
  ['prefers the used disk to a new copy', [nvme, { ...stick, hasData }], { path: shortPath }, /^sdc/],
  [
    'refuses to guess between two used disks',
    [
      { ...nvme, hasData },
      { ...stick, hasData },
    ],
    { path: shortPath },
    /^the disks nvme0n1 sdc .* Remove all but one/,
  ],
  [
    'refuses a root on another disk',
    [{ ...nvme, slot: 'none' }, stick],
    { path: nvmePath },
    /^the boot disk nvme0n1 lacks/,
  ],
];

for (const [what, disks, firmware, expected] of cases)
  t.test(`wait_for_boot_disk ${what}`, async (t) => t.match(search(t.testdir(), disks, firmware), expected));
