/**
 * Builds every published image, and checks that its update fits the partitions of version 0.3.0 as a whole.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import type { ArchitectureName } from '../base/architecture.ts';
import { checkout } from '../base/checkout.ts';
import { Progress } from '../base/progress.ts';
import { neededEspBytes } from './boot/esp.ts';
import { buildImage } from './build.ts';
import { addonPrograms } from './containers/addon-programs.ts';
import { fitsSlot } from './disk/partitions.ts';
import { planImage } from './plan/plan.ts';
import { readRecipe } from './recipe/parse.ts';
import type { BuildReport } from './report.ts';

t.setTimeout(7_200_000);

/** The boot partition, a slot and its hash tree, in MiB, as commit 4475c1f made them. */
const released: Readonly<Record<string, readonly [number, number, number]>> = {
  'cloud-x86_64.yaml x86_64': [96, 192, 3],
  'cloud-arm64.yaml arm64': [128, 192, 3],
  'usb-x86_64.yaml x86_64': [96, 256, 4],
  'factory.yaml x86_64': [96, 256, 4],
  'factory.yaml arm64': [160, 256, 4],
  'raspberry-pi-4.yaml arm64': [192, 256, 4],
  'raspberry-pi-5.yaml arm64': [384, 256, 4],
};

/** Builds the recipe, and expects every addon's programs in it. Returns the warnings about room too. */
async function build(t: Test, recipeFile: string, architecture: ArchitectureName, outputDirectory: string) {
  t.setTimeout(1_800_000);
  const lines: string[] = [];
  const progress = new Progress((line) => lines.push(line));
  const defaults = { lockFile: null, offline: false, keys: 'development' as const, formats: [] };
  const { files, sizesBytes } = (await buildImage({
    isQuick: true,
    ...defaults,
    recipeFile,
    architecture,
    outputDirectory,
    progress,
  })) as BuildReport;
  t.comment(JSON.stringify(sizesBytes));
  const contents = readFileSync(path.join(outputDirectory, files.files), 'utf8');
  for (const program of addonPrograms.flatMap(({ programs }) => programs))
    t.ok(contents.includes(`/${program}"`), program);
  return { sizesBytes, contents, leftOut: lines.filter((line) => line.includes('left out')) };
}

for (const name of readdirSync(path.join(checkout, 'recipes'))) {
  // linux.yaml makes packages, which have no partitions.
  if (!name.endsWith('.yaml') || name === 'linux.yaml') continue;
  const file = path.join(checkout, 'recipes', name);
  const parsed = await readRecipe(file);
  for (const architecture of parsed.recipe.architecture) {
    const sizes = released[`${name} ${architecture}`]?.map((mebibytes) => mebibytes * 2 ** 20);
    await t.test(`${name} for ${architecture}`, async (t) => {
      const { espBytes, slotBytes, verityBytes, target } = planImage(parsed, '1', architecture);
      t.strictSame([espBytes, slotBytes, verityBytes], sizes, 'the recipe keeps its partitions');
      const { sizesBytes, leftOut } = await build(t as Test, file, architecture, t.testdir());
      t.strictSame(leftOut, []);
      t.ok(fitsSlot(slotBytes, sizesBytes.root), 'the root fits');
      t.ok(neededEspBytes(sizesBytes.uki, target.bootChain) <= espBytes, 'the kernel images fit');
    });
  }
}

await t.test('a recipe with little room loses further drivers and microcode, but no addon', async (t) => {
  const directory = t.testdir();
  const file = path.join(directory, 'tight.yaml');
  writeFileSync(file, 'extends: usb-x86_64\nsizes: { esp: 64M, slot: 192M }\n');
  const { contents, leftOut } = await build(t as Test, file, 'x86_64', path.join(directory, 'out'));
  t.comment(leftOut.join('\n'));
  t.match(leftOut.toSorted(), [/left out of the initrd: microcode/, /left out: sensors, input/]);
  t.notOk(contents.includes('/usbhid.ko'));
  for (const name of ['igc', 'megaraid_sas', 'coretemp']) t.ok(contents.includes(`/${name}.ko`), name);
});
