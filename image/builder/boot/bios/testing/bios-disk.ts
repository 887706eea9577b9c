/** A disk with the real GRUB, on which SeaBIOS starts a tiny kernel that prints its command line. */

import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { biosTriesName } from '../../../../../runtime/machine/updates/bios/bios-tries.ts';
import { formatsLine } from '../../../../../runtime/machine/updates/data-formats.ts';
import { openCache } from '../../../../base/cache/cache.ts';
import { checkout, version } from '../../../../base/checkout.ts';
import { layOutDisk } from '../../../disk/partitions.ts';
import { writeDisk } from '../../../disk/write-disk.ts';
import { provideInputs } from '../../../packages/inputs.ts';
import { planImage } from '../../../plan/plan.ts';
import { readRecipe } from '../../../recipe/parse.ts';
import { listTree } from '../../../root/select.ts';
import { runTool } from '../../../tools/tools.ts';
import { writeFat } from '../../esp.ts';
import { buildUki } from '../../uki.ts';
import { buildBiosLoader } from '../grub.ts';

const mebibyte = 2 ** 20;

/** Has the header of Linux' boot protocol 2.04. */
function makeKernel(): Buffer {
  const kernel = Buffer.alloc(4096);
  const put = (offset: number, hex: string) => kernel.write(hex.replaceAll(' ', ''), offset, 'hex');
  put(0x1f1, '01');
  put(0x1fe, '55aa eb66 48647253 0402');
  put(0x211, '01 0000 00001000');
  put(0x22c, 'ffffff37');
  // Send the command line and then the initrd to the serial port, each up to a zero. Then reset the machine.
  const print = 'ac 84c0 7403 ee ebf8';
  put(0x400, `66baf803 89f3 8bb328020000 ${print} 8bb318020000 ${print} 66baf90c b006 ee f4`);
  return kernel;
}

export async function openBiosDisk(directory: string) {
  const plan = planImage(await readRecipe(path.join(checkout, 'recipes/cloud-x86_64.yaml')), version);
  const options = { plan, cache: openCache(), offline: false, lockFile: null, warn: () => {} };
  const { packageTree, toolTree } = await provideInputs(options);
  const tools = { tree: toolTree, sourceDateEpoch: plan.sourceDateEpoch };
  const loader = await buildBiosLoader(tools, packageTree, directory);
  const [esp, file] = [path.join(directory, 'esp'), path.join(directory, 'disk')];
  const root = { rootHash: '12'.repeat(32), dataBytes: 0, hashBytes: 0 };
  const layout = layOutDisk({ ...plan, espBytes: 34 * mebibyte, slotBytes: mebibyte, root });
  return {
    file,
    loader,
    packageTree,
    kernelImage: async (imageVersion: string, words = '') =>
      Buffer.from(
        await buildUki({
          architecture: plan.architecture,
          packageTree,
          kernel: makeKernel(),
          kernelVersion: '1',
          initrd: Buffer.from(' END\0'),
          commandLine: `version=${imageVersion} ${words}`,
          osRelease: `IMAGE_VERSION=${imageVersion}\n${formatsLine}\n`,
        }),
      ),
    /** Boots with the files of a directory, copies GRUB's count back, and returns the command line. */
    async boot(tree: string, { isReadOnly = false } = {}): Promise<string> {
      const files = (await listTree(tree)).map((target) => ({ target, source: path.join(tree, target) }));
      const fat = { tools, files, sizeBytes: 34 * mebibyte, workDirectory: directory, output: esp };
      await writeFat(fat, ['-F', '32', '-s', '1']);
      await writeDisk(file, layout, { esp }, loader);
      const serial = path.join(directory, 'serial');
      writeFileSync(serial, '');
      const words = [
        '-nodefaults',
        '-no-reboot',
        '-display',
        'none',
        '-serial',
        `file:${serial}`,
        '-drive',
        `if=virtio,format=raw,readonly=${isReadOnly ? 'on' : 'off'},file=${file}`,
      ];
      await promisify(execFile)('qemu-system-x86_64', words, { timeout: 120_000 });
      const copy = [`::${biosTriesName}`, path.join(tree, biosTriesName)];
      await runTool(tools, 'mcopy', ['-n', '-i', `${file}@@${mebibyte}`, ...copy]);
      const output = readFileSync(serial, 'latin1');
      return /BOOT_IMAGE=\S+ (.*) END/.exec(output)?.[1] ?? output;
    },
  };
}
