/** Makes the initrd with as many disk drivers and as much microcode as the boot partition has room for. */
import { readFile, stat, writeFile } from 'node:fs/promises';
import { neededEspBytes } from '../boot/esp.ts';
import { buildInitrd } from '../boot/initrd.ts';
import type { InitrdDrivers } from '../boot/initrd-modules.ts';
import type { BuildContext } from '../context.ts';
import { contentOf } from '../recipe/file-schema.ts';
import { filesOf, kernelFileOf } from '../root/modules.ts';
import { Additions } from './additions.ts';
import { findFirmware } from './firmware.ts';
import { microcodeArchive } from './microcode.ts';
import type { Drivers } from './root-drivers.ts';

/** The default boot partition has no room for the microcode of Xeons, and that is not worth a warning. */
const minEspBytesForXeons = 128 * 2 ** 20;
/** For the stub and the signature of a kernel image, and for its share of larger boot loaders. */
const marginBytes = 2 ** 20;

/** Writes the content of the kernel image's `.initrd` to `output`, and returns the drivers in it. */
export async function writeInitrd(
  context: BuildContext,
  { choice, modules }: Drivers,
  output: string,
): Promise<InitrdDrivers> {
  const { plan, sourceDateEpoch, packageTree, extraTree, warn } = context;
  const { espBytes } = plan;
  const { ofClass, ofRecipe } = choice.bootDrivers;
  // A lock file can have the packages although the recipe wants no firmware.
  const hasFirmware = plan.firmwarePackages.length > 0;
  const microcodeOf = async (withXeons: boolean) =>
    !hasFirmware ? new Uint8Array() : microcodeArchive(packageTree, { withXeons, sourceDateEpoch });
  const usual = await microcodeOf(false);
  const whole = espBytes >= minEspBytesForXeons ? await microcodeOf(true) : usual;
  const additions = new Additions(
    [
      { name: 'microcode of Xeons', maxBytes: whole.length - usual.length },
      { name: 'microcode', maxBytes: usual.length },
      { name: 'further disk drivers', maxBytes: ofClass.length > 0 ? espBytes : 0 },
      { name: 'disk drivers of kernel.modules', maxBytes: ofRecipe.length > 0 ? espBytes : 0 },
    ],
    (leftOut) =>
      warn(
        `the boot partition is too small, so these are left out of the initrd: ${leftOut.join(', ')}. For new machines, increase sizes.esp (docs/hardware.md)`,
      ),
  );
  const settings = plan.files
    .filter(({ path }) => /^\/(etc|usr\/lib)\/modprobe\.d\/[^/]+\.conf$/.test(path))
    .map((file) => `${Buffer.from(contentOf(file))}\n`)
    .join('');
  const kernel = await stat(kernelFileOf(packageTree, modules.kernelVersion, 'vmlinuz'));
  const made = await additions.fit(
    async (kept) => {
      const matched = [
        ...(kept.includes('further disk drivers') ? ofClass : []),
        ...(kept.includes('disk drivers of kernel.modules') ? ofRecipe : []),
      ];
      const trees = [extraTree ?? [], hasFirmware ? packageTree : []].flat();
      const firmware = await findFirmware(filesOf(modules, matched), trees);
      const drivers = { stages: choice.stages, matched, firmware, settings };
      const file = await buildInitrd({ ...context, modules, drivers });
      const microcode = kept.includes('microcode')
        ? [kept.includes('microcode of Xeons') ? whole : usual]
        : [];
      return { drivers, bytes: Buffer.concat([...microcode, await readFile(file)]) };
    },
    ({ bytes }, savedBytes) =>
      neededEspBytes(kernel.size + bytes.length + marginBytes - savedBytes, plan.target.bootChain) <=
      espBytes,
  );
  await writeFile(output, made.bytes);
  return made.drivers;
}
