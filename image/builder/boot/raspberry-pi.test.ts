import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { decodeEnvironment } from '../../../runtime/machine/updates/boot-environment.ts';
import { smallUBoot } from '../../../runtime/machine/updates/testing/u-boot.ts';
import { raspberryPiFiles } from './raspberry-pi.ts';

const kernelVersion = '6.12.1-arm64';
const trees = ['bcm2711-rpi-4-b.dtb', 'bcm2837-rpi-3-b.dtb'];

/**
 * Makes an unpacked kernel package with the device trees in `trees`, and with files that must not be copied.
 */
function packageTree(directory: string): string {
  const folder = path.join(directory, `usr/lib/linux-image-${kernelVersion}/broadcom`);
  mkdirSync(folder, { recursive: true });
  for (const name of [...trees, 'bcm2712-rpi-5-b.dtb', 'bcm2711-rpi-4-b.dts', 'northstar2.dtb'])
    writeFileSync(path.join(folder, name), name);
  mkdirSync(path.join(directory, 'usr/lib/u-boot/rpi_arm64'), { recursive: true });
  writeFileSync(path.join(directory, 'usr/lib/u-boot/rpi_arm64/u-boot.bin'), smallUBoot);
  return directory;
}

const bytes = new Uint8Array([1, 2, 3]);
const signer = { enrolment: { PK: bytes, KEK: bytes, db: bytes } };

t.test(
  'raspberryPiFiles returns firmware, u-boot, the script, and two copies of the device trees: one for the firmware, one for slot a',
  async (t) => {
    const options = { packageTree: packageTree(t.testdir()), kernelVersion, signer, sourceDateEpoch: 1 };
    const files = await raspberryPiFiles(options);
    const names = files.map(({ target }) => target);
    for (const name of ['start4.elf', 'fixup4.dat', 'bootcode.bin', 'config.txt', 'u-boot.bin', 'boot.scr'])
      t.ok(names.includes(name), name);
    t.same(
      names.filter((name) => /^[^/]*\.dtb$/.test(name)),
      trees,
    );
    t.same(
      names.filter((name) => name.startsWith('trivet/a/')),
      trees.map((name) => `trivet/a/broadcom/${name}`),
    );
    t.notOk(
      names.some((name) => name.startsWith('trivet/b/')),
      'slot b is empty',
    );
    t.equal(new Set(names).size, names.length);
  },
);

t.test(
  'raspberryPiFiles marks slot a as good, puts no slot on trial, and includes the boot script and the setting that starts u-boot',
  async (t) => {
    const options = { packageTree: packageTree(t.testdir()), kernelVersion, signer, sourceDateEpoch: 1 };
    const files = await raspberryPiFiles(options);
    const contentOf = (name: string): Buffer => {
      const file = files.find(({ target }) => target === name);
      return Buffer.from(file !== undefined && 'content' in file ? file.content : '');
    };
    t.same(decodeEnvironment(contentOf('trivet/slots.env')), { good: 'a', trial: '', id: '' });
    t.same(decodeEnvironment(contentOf('trivet/tries.env')), { tried: '', count: '0' });
    // The script begins at byte 72. Before it are the header (64 bytes), the script's length (4 bytes), and a
    // zero that ends the list of lengths (4 bytes).
    const script = contentOf('boot.scr');
    t.equal(script.readUInt32BE(0), 0x27051956);
    const source = readFileSync(new URL('boot.scr.txt', import.meta.url));
    t.ok(script.subarray(72).equals(source));
    t.match(contentOf('u-boot.bin').toString(), 'stdin=nulldev');
    t.match(contentOf('config.txt').toString(), /^kernel=u-boot\.bin$/m);
  },
);

t.test(
  'the script reads slots.env and writes tries.env, each as one sector, with the variable names that Linux uses',
  async (t) => {
    const script = readFileSync(new URL('boot.scr.txt', import.meta.url), 'utf8');
    for (const line of [
      /fatload .* trivet\/slots\.env 200;/,
      /env import -c \$\{scratch\} 200 good trial id/,
      /env export -c -s 200 \$\{scratch\} tried count/,
      /fatwrite .* trivet\/tries\.env 200;/,
    ])
      t.match(script, line);
    t.notMatch(
      script,
      /fatwrite .* trivet\/slots\.env/,
      'the script never writes slots.env, because Linux does',
    );
  },
);
