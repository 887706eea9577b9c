/** One ISO installs blank machines, as a CD, as a stick and by HTTP, and leaves all other disks alone. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, statSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import t, { type Test } from 'tap';
import { sha256OfFile } from '../../image/builder/disk/write-disk.ts';
import { putKey, waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import { trivet } from '../trivet-command.ts';
import {
  calm,
  formingLimitSeconds as limitSeconds,
  readKey,
  recipe,
  stageImage,
  stageLab,
} from './testing/stage.ts';

const timeout = 9_000_000;
t.setTimeout(timeout);

const image = await stageImage('image/builder/installer/testing/installer.yaml');
const lab = stageLab(t, image, { ...calm, memoryMebibytes: 1024 });
const at = (name: string): string => path.join(lab.directory, name);
const [iso, stick, batch] = [at('batch.iso'), at('stick'), at('batch')];
writeFileSync(at('serials'), 'PC-n1\nPC-n2\nPC-n3\n');
const devices = ['--serials', at('serials'), '--prefix', 'pos', '--key', at('key')];
await trivet(['factory', 'batch', recipe, '--development', '--out', batch, ...devices]);
await trivet(['prepare-installer', image.file.replace(/raw$/, 'iso'), '--batch', batch, '--out', iso]);
await trivet(['flash', iso, stick, '--create', '--yes']);

function makeDisk(name: string) {
  writeFileSync(at(name), '');
  truncateSync(at(name), 2 ** 30);
  return { image: { ...image, file: at(name) }, diskBytes: 2 ** 30 };
}

// With bootindex=0 the firmware always prefers the medium, whatever the boot order says.
const media = {
  cd: `-drive if=none,id=m,media=cdrom,format=raw,file=${iso} -device ide-cd,drive=m,bus=ide.1,bootindex=0`,
  stick: `-drive if=none,id=m,snapshot=on,format=raw,file=${stick} -device qemu-xhci -device usb-storage,drive=m,bootindex=0`,
};

function powerOn(machine: Machine, medium: string, serial = `PC-${machine.name}`): Promise<void> {
  return machine.powerOn({ extraArguments: [...medium.split(' '), '-smbios', `type=1,serial=${serial}`] });
}

/** Returns the console since the last power-on, when it shows the text or the installer has stopped. */
function readScreen({ console }: Machine, text = 'Starting from'): Promise<string> {
  return waitUntil({ what: `"${text}" is shown`, limitSeconds, pauseMilliseconds: 50 }, async () => {
    const screen = console.lines.slice(console.lines.lastIndexOf('--- power on ---')).join('\n');
    return screen.includes(text) || screen.includes('switch the machine off') ? screen : null;
  });
}

const blank = makeDisk('blank');
const nvme = await lab.addMachine({ ...blank, diskBus: 'nvme' });
const sata = await lab.addMachine({ ...blank, diskBus: 'sata' });
const virtio = await lab.addMachine({ ...blank, secureBoot: { variablesFile: null } });
const machines = [nvme, sata, virtio];
t.afterEach(() => Promise.all(lab.machines.map((machine) => machine.cutPower())));

t.test('three machines are installed and form a cluster', { timeout, bail: true }, async (t) => {
  await Promise.all([powerOn(nvme, media.stick), powerOn(sata, media.cd), powerOn(virtio, media.stick)]);
  t.match(await readScreen(nvme, 'Writing: 20'), 'Writing: 20');
  await nvme.cutPower();
  await powerOn(nvme, media.stick);
  t.match(await readScreen(nvme), /unfinished installation.*^INSTALLED on \/dev\/nvme0n1/ms);
  t.match(await readScreen(sata), /^INSTALLED on \/dev\/sda/m);
  t.match(await readScreen(virtio), /successfully enrolled.*^INSTALLED on \/dev\/vda/ms, 'with Secure Boot');
  await waitForHa(machines, { limitSeconds });
  for (const [index, machine] of machines.entries())
    t.equal((await machine.request('status')).self.name, `pos-000${index + 1}`, 'it has its own bundle');

  await putKey(nvme, 'sales', '1234');
  await Promise.all(machines.map((machine) => machine.cutPower()));
  await Promise.all(machines.map((machine) => powerOn(machine, media.stick)));
  for (const machine of machines) t.match(await readScreen(machine), 'ALREADY INSTALLED');
  await waitForHa(machines, { limitSeconds });
  t.equal(await readKey(sata, 'sales'), '1234', 'a second start with the stick keeps the data');
});

t.test('a foreign disk and a machine that is not listed stay unchanged', { timeout }, async (t) => {
  const foreign = makeDisk('foreign');
  execFileSync('mke2fs', ['-q', '-t', 'ext4', '-d', 'docs', foreign.image.file]);
  const refuses = async (machine: Machine, serial: string, reason: string): Promise<void> => {
    const before = await sha256OfFile(machine.diskFile);
    await powerOn(machine, media.cd, serial);
    t.match(await readScreen(machine), reason);
    await machine.cutPower();
    t.equal(await sha256OfFile(machine.diskFile), before, 'the overlay has received no write');
  };
  const [used, stranger] = [await lab.addMachine(foreign), await lab.addMachine(blank)];
  await Promise.all([
    refuses(used, 'PC-n1', '/dev/vda has data'),
    refuses(stranger, 'PC-other', '"PC-other" is not listed'),
  ]);
});

t.test('the boot menu installs a machine again', { timeout }, async (t) => {
  const machine = await lab.addMachine();
  await powerOn(machine, media.cd, 'PC-n1');
  await waitUntil({ what: 'the menu is shown', limitSeconds, pauseMilliseconds: 100 }, async () => {
    await machine.pressKey('spc');
    return (machine.console.tail(20) + machine.console.unfinishedLine).includes('install again') || null;
  });
  for (const key of ['down', 'ret']) await machine.pressKey(key);
  t.match(await readScreen(machine), /has Trivet.*^INSTALLED/ms);
});

t.test('UEFI HTTP boot installs a machine', { timeout }, async (t) => {
  const relay = `${process.execPath} ${path.resolve('image/local/qemu/lab/relay-connection.ts')} ${await serveIso(t)}`;
  const network = `user,id=h,restrict=on,ipv6=off,bootfile=http://10.0.2.9/a.iso,guestfwd=tcp:10.0.2.9:80-cmd:${relay}`;
  const machine = await lab.addMachine(blank);
  const words = [
    '-device virtio-net-pci,netdev=h,romfile=,bootindex=0 -smbios type=1,serial=PC-n1',
    ...[4, 6].map((version) => `-fw_cfg name=opt/org.tianocore/IPv${version}PXESupport,string=n`),
  ];
  await machine.powerOn({ extraArguments: ['-netdev', network, ...words.join(' ').split(' ')] });
  t.match(await readScreen(machine), /^INSTALLED on \/dev\/vda/m);
});

async function serveIso(t: Test): Promise<number> {
  const server = createServer(({ method }, answer) => {
    answer.writeHead(200, {
      'content-type': 'application/vnd.efi-iso',
      'content-length': statSync(iso).size,
    });
    if (method === 'HEAD') answer.end();
    else createReadStream(iso).pipe(answer);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close());
  return (server.address() as AddressInfo).port;
}
