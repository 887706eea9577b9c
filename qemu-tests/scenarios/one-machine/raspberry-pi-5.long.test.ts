/** Tests the image of a Raspberry Pi 5 as far as possible without the board. Needs Debian's backports. */
import { cpSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { zstdDecompressSync } from 'node:zlib';
import t from 'tap';
import { openCache } from '../../../image/base/cache/cache.ts';
import { decodeDeviceTree } from '../../../image/base/formats/device-tree/device-tree.ts';
import { PiFirmware } from '../../../image/builder/boot/testing/pi-firmware.ts';
import {
  compatibleOf,
  devicesFor,
  isBuiltIn,
  modulesFor,
} from '../../../image/builder/boot/testing/tree-drivers.ts';
import { kernelVersionOf, moduleDirectory } from '../../../image/builder/root/modules.ts';
import { toolsFor } from '../../../image/builder/tools/provide-tools.ts';
import { runTool } from '../../../image/builder/tools/tools.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImageFile } from '../../../image/media/inspect/image-file.ts';
import { checkTable } from '../../../image/media/verify/table-check.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import { readImageFacts } from '../../../runtime/machine/updates/device.ts';
import { installUpdate } from '../../../runtime/machine/updates/install.ts';
import { encodeSelection } from '../../../runtime/machine/updates/pi-firmware/slot-selection.ts';
import { makeDevice } from '../../../runtime/machine/updates/testing/update.ts';
import { requestPage } from '../../../runtime/testing/page-load.ts';
import { trivet } from '../../trivet-command.ts';
import {
  runMtools,
  stageDirectory,
  stageImage,
  stageLab,
  waitForConsole,
  withBootFiles,
} from '../testing/stage.ts';

t.setTimeout(5_400_000);

const image = await stageImage('qemu-tests/scenarios/testing/pi-5.yaml');
const directory = stageDirectory(t);
runMtools('mcopy', ['-s', '-i', `${image.file}@@1M`, '::*', directory]);

await t.test('the image has the drivers for booting, network and USB', async (t) => {
  const { table } = await checkTable(await openImageFile(image.file, directory));
  const offset = table!.partitions.find(({ name }) => name === 'root-a')!.firstLba * sectorSize;
  const root = path.join(directory, 'root');
  const tools = await toolsFor(openCache(), null);
  await runTool(tools, 'fsck.erofs', [`--offset=${offset}`, `--extract=${root}`, image.file]);
  const modules = moduleDirectory(root, await kernelVersionOf(root));

  for (const [revision, file] of [
    ['C1', 'bcm2712-rpi-5-b.dtb'],
    ['D0', 'bcm2712-d-rpi-5-b.dtb'],
  ] as const) {
    const { tree, kernel, initrd } = new PiFirmware().start(directory, revision);
    const debians = decodeDeviceTree(readFileSync(path.join(directory, 'trivet/a', file)));
    t.ok(isDeepStrictEqual(tree, debians), `${revision} gets Debian's tree for this revision`);
    // The initrd's lists have one line for each module that it loads.
    const archive = zstdDecompressSync(initrd).toString('latin1');
    const loaded = [...archive.matchAll(/[\0\n]([\w-]+)\.ko(?=\n)/g)].map(([, name]) =>
      name!.replaceAll('-', '_'),
    );
    for (const kind of ['mmc', 'pcie', 'usb', 'watchdog', 'ethernet']) {
      const devices = devicesFor(tree, new RegExp(`^${kind}@`));
      t.not(devices.length, 0, `${revision} has ${kind}`);
      for (const node of devices) {
        const compatible = compatibleOf(tree, node);
        const module = modulesFor(modules, compatible).find(
          (one) => kind === 'ethernet' || loaded.includes(one),
        );
        const driver = module ?? (isBuiltIn(kernel, compatible) ? 'built in' : null);
        t.ok(driver, `${revision}, ${kind}: ${path.basename(node)} (${compatible[0]}): ${driver}`);
      }
    }
    t.notOk(isBuiltIn(kernel, ['raspberrypi,rp1-gem']), 'a module does not count as built in');
    // These devices are found on a bus, or created by another driver.
    const builtIn = readFileSync(path.join(modules, 'modules.builtin'), 'utf8');
    for (const name of ['mmc_block', 'nvme', 'xhci_plat_hcd', 'usb_storage', 'uas', 'sd_mod', 'bcm2835_wdt'])
      t.ok(loaded.includes(name) || builtIn.includes(`/${name}.ko`), `the initrd has ${name}`);
  }
  t.ok(
    /^alias mdio:\S+ broadcom$/m.test(readFileSync(path.join(modules, 'modules.alias'), 'utf8')),
    'the PHY',
  );
});

await t.test('the update file gives slot b the same boot files as the image has in slot a', async (t) => {
  const { device, directory: own } = makeDevice();
  t.teardown(() => rmSync(own, { recursive: true }));
  const { paths } = device;
  cpSync(path.join(directory, 'config.txt'), path.join(paths.bootPartition, 'config.txt'));
  for (const name of ['root-b', 'verity-b']) truncateSync(path.join(paths.partitions, name), 2 ** 28);
  const firmware = new PiFirmware();
  const fromImage = firmware.start(directory, 'D0');
  writeFileSync(paths.bootCount, Buffer.of(0, 0, 0, firmware.bootCount));
  const facts = readImageFacts({ ...paths, imageFacts: `${directory}/root/usr/lib/trivet/image.json` })!;
  const older = { ...device, image: { ...facts, version: '0.0.1' } };
  await installUpdate(image.file.replace(/raw$/, 'update'), older, { retry: false, tell: () => {} });
  t.ok(isDeepStrictEqual(firmware.start(paths.bootPartition, 'D0'), fromImage));
});

await t.test('trivet verify checks the unpacked kernel', async (t) => {
  t.match(await trivet(['verify', image.file]), /unpacked kernel/);
});

await t.test("the kernel and the root run a pod on QEMU's virt, and pass a trial", async (t) => {
  const { kernel, initrd } = new PiFirmware().start(directory, 'D0');
  t.ok(kernel.equals(readFileSync(image.direct!.kernelFile)), 'QEMU gets the same kernel as a board');
  t.ok(initrd.equals(readFileSync(image.direct!.initrdFile)), 'and the same initrd');
  // The machine starts as if on trial, and systemd reports to the serial port.
  const selection = encodeSelection({ good: 'b', trial: { bootCount: 2, attempt: 1 } });
  const card = withBootFiles(image, stageDirectory(t), { 'config.txt': String(selection) });
  const direct = { ...image.direct!, commandLine: image.direct!.commandLine.replace(' console=tty0', '') };
  const lab = stageLab(t, { ...card, direct }, { memoryMebibytes: 1024 });
  const { forwards } = await lab.addGateway(1);
  const machine = await lab.addMachine();
  await machine.powerOn();
  const page = await waitUntil(
    { what: 'the pod answers through its Service', limitSeconds: 1_800, report: () => machine.report() },
    () => requestPage({ port: forwards[0]!.pagePort }, 10_000),
  );
  t.equal(page, 'hello\n');
  await waitForConsole(machine, /Version \S+ is good/, 600);
  t.has(await machine.request('update.status'), { slot: 'a', state: 'good', problem: null });
  t.same(
    machine.console.lines.filter((line) => line.includes('FAILED')),
    [],
  );
});
