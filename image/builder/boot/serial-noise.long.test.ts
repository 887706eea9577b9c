/**
 * Starts the boot partition of a Raspberry Pi 4's image on QEMU's board `raspi3b`, while a HAT talks on the
 * serial port. systemd's stub without a kernel stands for the kernel image: it prints an error and returns.
 */

import { execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { encodeTable } from '../../../runtime/base/formats/gpt/gpt.ts';
import { basicDataType } from '../../../runtime/base/formats/gpt/layout.ts';
import { openCache } from '../../base/cache/cache.ts';
import { debianTree } from '../packages/testing/debian-tree.ts';
import { kernelVersionOf } from '../root/modules.ts';
import { toolsFor } from '../tools/provide-tools.ts';
import { treesDirectory } from './board-kernel.ts';
import { buildEsp } from './esp.ts';
import { raspberryPiFiles } from './raspberry-pi.ts';

t.setTimeout(1_800_000);
const workDirectory = t.testdir();
const at = (name: string): string => path.join(workDirectory, name);
const linux = await debianTree('arm64', ['linux-image-arm64'], /^linux-/);
const loaders = await debianTree('arm64', ['u-boot-rpi', 'raspi-firmware', 'systemd-boot-efi'], /boot|raspi/);
const kernel = { packageTree: at('packages'), kernelVersion: await kernelVersionOf(linux) };
execFileSync('cp', ['-rsT', loaders, kernel.packageTree]);
execFileSync('ln', ['-s', `${linux}/usr/lib/linux-image-${kernel.kernelVersion}`, at('packages/usr/lib')]);
const key = new Uint8Array(1);
const signer = { enrolment: { PK: key, KEK: key, db: key } };
const files = await raspberryPiFiles({ ...kernel, signer, sourceDateEpoch: 1 });
for (const file of files)
  if (file.target === 'u-boot.bin' && 'content' in file) writeFileSync(at('ours'), file.content);
const debians = `${loaders}/usr/lib/u-boot/rpi_arm64/u-boot.bin`;

await buildEsp({
  tools: await toolsFor(openCache(), null),
  bootChain: 'u-boot',
  uki: readFileSync(`${loaders}/usr/lib/systemd/boot/efi/linuxaa64.efi.stub`),
  sizeBytes: 48 * 2 ** 20,
  output: at('esp'),
  files,
  workDirectory,
});
const card = Buffer.alloc(64 * 2 ** 20);
writeFileSync(at('blank'), card);
const esp = { name: 'esp', type: basicDataType, guid: randomUUID(), firstLba: 2048, sectors: 48 * 2048 };
const { primary, backup } = encodeTable({ diskGuid: randomUUID(), partitions: [esp] }, card.length / 512);
card.set(primary);
card.set(readFileSync(at('esp')), 2 ** 20);
card.set(backup, card.length - backup.length);
writeFileSync(at('card'), card);

/** Returns the console up to the prompt, the start of the kernel image, or a restart. */
async function start(uBoot: string, card: string, noise: string | Buffer): Promise<string> {
  const words = `--pdeathsig KILL qemu-system-aarch64 -M raspi3b -nodefaults -display none -no-reboot
    -serial null -chardev stdio,id=pins,signal=off -serial chardev:pins`.split(/\s+/);
  const tree = `${treesDirectory(kernel)}/bcm2837-rpi-3-b.dtb`;
  const child = spawn(
    'setpriv',
    [...words, '-kernel', uBoot, '-dtb', tree, '-drive', `if=sd,format=raw,file=${at(card)}`],
    { timeout: 400_000 },
  );
  child.stdin.on('error', () => {}).write(noise);
  const talking = setInterval(() => child.stdin.write(noise), 20);
  let text = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (bytes) => {
      text += bytes;
      if (/U-Boot> |lacks \.linux/.test(text)) child.kill('SIGKILL');
    });
  await once(child, 'close');
  clearInterval(talking);
  return text;
}

const started = /Booting \/EFI.Linux.trivet-a\.efi.*lacks \.linux/s;
const gps = '$GPGLL,,,,,,V,N*64\r\n';

await t.test("Debian's u-boot stops at a GPS module", async (t) => {
  t.match(await start(debians, 'card', gps), /^(?!.*Booting).*U-Boot> /s);
});

await t.test("the image's u-boot starts the slot, whatever bytes arrive", async (t) => {
  const everyByte = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
  for (const noise of ['\x03'.repeat(64), Buffer.concat([Buffer.from(gps), everyByte])])
    t.match(await start(at('ours'), 'card', noise), started);
});

await t.test("without a system, only the image's u-boot restarts the board", async (t) => {
  t.match(await start(debians, 'blank', ''), /U-Boot> /);
  t.match(await start(at('ours'), 'blank', '\x03'), /^(?!.*U-Boot> ).*resetting/s);
});
