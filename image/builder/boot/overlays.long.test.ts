/**
 * Applies recipes' overlays to Debian's real device trees, and reads the trees that an update would carry.
 */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { openCache } from '../../base/cache/cache.ts';
import { decodeDeviceTree } from '../../base/formats/device-tree/device-tree.ts';
import { backports } from '../packages/apt.ts';
import { debianTree } from '../packages/testing/debian-tree.ts';
import { overlayTools } from '../plan/board-parts.ts';
import { planImage } from '../plan/plan.ts';
import { parseRecipe } from '../recipe/parse.ts';
import { formatResolvedRecipe, resolveRecipe } from '../recipe/resolve.ts';
import { kernelVersionOf, moduleDirectory } from '../root/modules.ts';
import { toolsFor } from '../tools/provide-tools.ts';
import { provideBoardKernel } from './board-kernel.ts';
import { deviceTreeFiles } from './raspberry-pi.ts';
import { raspberryPi5UpdateFiles } from './raspberry-pi-5.ts';

t.setTimeout(900_000);
const directory = t.testdir();
const tools = await toolsFor(openCache(), null, [overlayTools]);
const kernels = {
  'raspberry-pi': await debianTree('arm64', ['linux-image-arm64'], /^linux-/),
  'raspberry-pi-5': await debianTree('arm64', [`linux-image-arm64/${backports}`], /^linux-/),
};
const overlayOf = (body: string) => ({ content: `/dts-v1/; /plugin/; ${body}` });

async function build(target: keyof typeof kernels, board: object) {
  const output = mkdtempSync(path.join(directory, 'trees-'));
  const text = JSON.stringify({ name: 'hat', architecture: 'arm64', target, board });
  const resolved = await resolveRecipe(parseRecipe(text, 'r.yaml'), path.join(directory, 'r.yaml'));
  // The recipe beside an image must be enough to build it again.
  const plan = planImage(
    parseRecipe(formatResolvedRecipe(resolved, planImage(resolved, '1')), 'r.yaml'),
    '1',
  );
  const packageTree = kernels[target];
  const modules = { tree: output, kernelVersion: await kernelVersionOf(packageTree) };
  const tables = moduleDirectory(output, modules.kernelVersion);
  mkdirSync(tables, { recursive: true });
  writeFileSync(`${tables}/modules.alias`, 'alias of:N*T*Cw1-gpio w1_gpio\n');
  const warnings: string[] = [];
  const warn = (line: string): void => void warnings.push(line);
  return { kernel: await provideBoardKernel({ plan, packageTree, modules, tools, output, warn }), warnings };
}

function propertyOf(file: string, alias: string, name: string, child = ''): string | undefined {
  const tree = decodeDeviceTree(readFileSync(file));
  const text = (node: string, key: string) => tree.get(node)?.get(key)?.toString().slice(0, -1);
  return text(text('/aliases', alias) + child, name);
}

await t.test(
  'each board of the Pi 4 family gets clock, SPI and overlays, under the name that u-boot asks for',
  async (t) => {
    const can = overlayOf(`&spidev0 { status = "disabled"; };
    &spi0 { can@0 { compatible = "microchip,mcp2515"; reg = <0>; }; };
    &{/} { onewire { compatible = "w1-gpio"; gpios = <&gpio 4 6>; }; };`);
    writeFileSync(path.join(directory, 'can.dts'), can.content);
    const { kernel, warnings } = await build('raspberry-pi', {
      clock: 'ds3231',
      buses: ['spi'],
      overlays: [{ source: 'can.dts' }],
    });
    t.match(warnings.join('\n'), /^board.overlays\[0\]: no module .*mcp2515.*kernel.modules$/);
    const trees = (await deviceTreeFiles(kernel)).filter(({ name }) => name.startsWith('bcm2711'));
    const uBoot = readFileSync(
      `${await debianTree('arm64', ['u-boot-rpi'], /boot/)}/usr/lib/u-boot/rpi_arm64/u-boot.bin`,
    );
    t.equal(trees.length, 3);
    for (const { name, source } of trees) {
      t.ok(uBoot.includes(`broadcom/${name}`), name);
      t.equal(propertyOf(source, 'rtc0', 'compatible'), 'maxim,ds3231');
      t.equal(propertyOf(source, 'i2c1', 'status'), 'okay');
      t.equal(propertyOf(source, 'spi0', 'status', '/spidev@0'), 'disabled');
      t.equal(propertyOf(source, 'spi0', 'compatible', '/can@0'), 'microchip,mcp2515');
    }
    const compiled = { source: `${kernel.overlaidTrees}/overlay.dtbo` };
    t.equal((await build('raspberry-pi', { buses: ['spi'], overlays: [compiled] })).warnings.length, 1);
  },
);

await t.test('both revisions of the Pi 5 get the clock', async (t) => {
  await raspberryPi5UpdateFiles((await build('raspberry-pi-5', { clock: 'pcf8523' })).kernel, directory);
  for (const name of ['bcm2712-rpi-5-b.dtb', 'bcm2712-d-rpi-5-b.dtb']) {
    t.equal(propertyOf(path.join(directory, name), 'rtc0', 'compatible'), 'nxp,pcf8523');
    t.equal(propertyOf(path.join(directory, name), 'i2c1', 'status'), 'okay');
  }
});

await t.test('an overlay that would have no effect stops the build', async (t) => {
  for (const [overlay, message] of [
    [overlayOf('&sound { status = "okay"; };'), /has no label sound/],
    [overlayOf('&spidev0 { status = "okay"; };'), /add "spi" to board.buses/],
    [overlayOf('&{/nowhere} { status = "okay"; };'), /NOTFOUND/],
    [overlayOf('&gpio { status }'), /syntax error/],
    [{ content: '/dts-v1/; / { };' }, /changes nothing/],
    [{ content: '#include <gpio.h>' }, /preprocessor/],
    [{ base64: 'AAAAAAAAAAAAAAAA' }, /not a complete device tree/],
    [{ source: 'missing.dts' }, /board.overlays: a source cannot be read/],
  ] as const)
    await t.rejects(build('raspberry-pi', { overlays: [overlay] }), { code: 'recipe', message });
});
