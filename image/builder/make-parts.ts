/** Makes the parts of a disk image: executable, root file system, initrd, kernel image and boot partition. */

import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { biosTriesName, encodeNoTries } from '../../runtime/machine/updates/bios/bios-tries.ts';
import { lackingAddonsLine } from '../../runtime/machine/updates/lacking-addons.ts';
import { lackingDriversLines } from '../../runtime/machine/updates/require-compatible.ts';
import { readDirectory } from '../base/file-tree/read-directory.ts';
import { SideJobs } from '../base/process/side-jobs.ts';
import type { ShippedExecutable } from './binary/reuse-executable.ts';
import { buildBiosLoader } from './boot/bios/grub.ts';
import { type BoardKernel, provideBoardKernel } from './boot/board-kernel.ts';
import type { BootFile } from './boot/esp.ts';
import { buildEsp } from './boot/esp.ts';
import { raspberryPiFiles } from './boot/raspberry-pi.ts';
import { raspberryPi5Files } from './boot/raspberry-pi-5.ts';
import { keyFiles, rootLoaderFiles, type ShimFile, shimFiles, uefiFiles } from './boot/uefi.ts';
import { buildUki } from './boot/uki.ts';
import { makeAddonImages } from './containers/addon-images.ts';
import { fitAddons, lackingAddons } from './containers/fit-addons.ts';
import { archivesOf, type MadeImage, makeImages } from './containers/make-images.ts';
import type { BuildContext } from './context.ts';
import { writeInitrd } from './drivers/boot-drivers.ts';
import { provideDrivers, type RootDrivers } from './drivers/root-drivers.ts';
import { buildNative } from './native/build.ts';
import { describeImage } from './plan/image-description.ts';
import { buildBase } from './root/base.ts';
import { composeRoot } from './root/compose.ts';
import { engineFile, packEngine } from './root/engine.ts';
import { makeRootFileSystem, type RootFileSystem, verityBlockSize, withArchives } from './root/erofs.ts';
import { identityOf } from './root/identity.ts';
import type { LayerPaths } from './root/layers.ts';
import { kernelFileOf } from './root/modules.ts';
import { listTree } from './root/select.ts';

export type ImageParts = Awaited<ReturnType<typeof makeParts>>;

export async function makeParts(context: BuildContext, executable: Promise<ShippedExecutable>) {
  const { plan, signer, lock, packageTree, tools, progress, workDirectory, warn } = context;

  // The stages of these jobs count only the time that the build waits for them.
  await using jobs = new SideJobs();
  const packing = jobs.add(packEngine(context));
  const drivers = await progress.stage('modules', () => provideDrivers(context));
  const { modules } = drivers;

  const native = await buildNative(context);
  const ownImages = await progress.stage('container images', () =>
    makeImages({ ...context, images: plan.images, packages: lock.images, pause: native.pause }),
  );
  const addonImages = await progress.stage('addons', () => makeAddonImages(context, lock.images));

  const at = (name: string): string => path.join(workDirectory, name);
  const boardKernel = await provideBoardKernel({ ...context, modules, output: at('trees') });
  const description = describeImage(plan, signer);
  const bootLoader = plan.target.bootChain === 'systemd-boot' ? await rootLoaderFiles(context) : {};
  const engine = await progress.stage('container engine', () => packing);
  const initrdFile = at('initrd');
  const initrd = jobs.add(writeInitrd(context, drivers, initrdFile));
  const binary = await progress.stage('executable', () => executable);
  const tree = at('root');
  const makeRoot = (ofAddons: readonly MadeImage[]) =>
    drivers.fitRoot((kept) => makeRootWith(kept, ofAddons));
  const makeRootWith = async (kept: RootDrivers, ofAddons: readonly MadeImage[]) => {
    const base = await progress.stage('base', () =>
      buildBase({ ...context, engine, guestAgents: plan.guestAgents, ...kept }),
    );
    const images = [...ownImages, ...ofAddons];
    await rm(tree, { recursive: true, force: true });
    await progress.stage('root tree', () =>
      composeRoot({
        ...context,
        description,
        base,
        images,
        native: native.native,
        bootLoader,
        output: tree,
        binary: binary.file,
        licensesText: binary.notices.text,
      }),
    );
    return await progress.stage('file system', async () => {
      const files = withArchives(await readDirectory(tree), archivesOf(images));
      const root = await makeRootFileSystem({
        tools,
        files,
        reused: { cache: context.cache, layers: await layersOf(context, base, images) },
        storedFiles: [engineFile],
        outputDirectory: workDirectory,
        ...(await identityOf(plan, files)),
      });
      return { images, files, root };
    });
  };
  const { images, files, root, lackingDrivers } = await fitAddons(plan, addonImages, makeRoot, warn);

  const initrdDrivers = await progress.stage('initrd', () => initrd);
  const kernelFile = kernelFileOf(packageTree, modules.kernelVersion, 'vmlinuz');
  const commandLine = `${plan.commandLine} ${rootWords(root)}`;
  const [ukiFile, espFile] = [at('kernel.efi'), at('esp.fat')];
  const bios = plan.startsFromBios ? await buildBiosLoader(tools, packageTree, workDirectory) : null;
  const shim = plan.hasShim ? await shimFiles(context) : [];
  await progress.stage('boot', async () => {
    const unsigned = await buildUki({
      ...context,
      kernelVersion: modules.kernelVersion,
      commandLine,
      loaders: [...(bios ? [bios.bootCode, bios.core] : []), ...shim.map(({ content }) => content)],
      osRelease:
        plan.osRelease +
        lackingDriversLines(lackingDrivers) +
        lackingAddonsLine(lackingAddons(addonImages.filter((image) => images.includes(image)))),
      kernel: await readFile(kernelFile),
      initrd: await readFile(initrdFile),
    });
    const uki = signer.signProgram('the kernel image', unsigned);
    await writeFile(ukiFile, uki);
    const esp = { uki, files: await bootFiles(context, boardKernel, uki, shim), output: espFile };
    await buildEsp({ ...context, ...esp, bootChain: plan.target.bootChain, sizeBytes: plan.espBytes });
  });
  return {
    binary,
    modules,
    boardKernel,
    /** The container images in the root file system. */
    images,
    /** The tree of the root file system, from which `root` was made. */
    tree,
    /** The files of `tree` and of the container images. */
    files,
    root,
    kernelFile,
    initrdFile,
    initrdDrivers,
    commandLine,
    /** The signed kernel image (UKI), and the boot partition that contains it. */
    ukiFile,
    espFile,
    bios,
    shim,
  };
}

/** Lists the layers, the most stable first. The executable has the version, so each release changes it. */
async function layersOf(
  { plan, extraTree }: BuildContext,
  base: string,
  images: readonly MadeImage[],
): Promise<readonly LayerPaths[]> {
  const isOwn = ({ name }: MadeImage) => plan.images.some((one) => one.name === name && !one.pull);
  const directoriesOf = (some: readonly MadeImage[]) => archivesOf(some).map(({ directory }) => directory);
  const own = directoriesOf(images.filter(isOwn));
  return [
    await listTree(base),
    extraTree === null ? [] : await listTree(extraTree),
    ...directoriesOf(images.filter((image) => !isOwn(image))).map((directory) => [directory]),
    ['usr/bin/trivet'],
    // Most images have their packages in /usr, and their application elsewhere.
    ...own.map((directory) => [`${directory}/usr`]),
    ...own.map((directory) => [directory]),
  ];
}

async function bootFiles(
  context: BuildContext,
  kernel: BoardKernel,
  uki: Uint8Array,
  shim: readonly ShimFile[],
): Promise<readonly BootFile[]> {
  const { plan, signer } = context;
  switch (plan.target.bootChain) {
    case 'systemd-boot':
      return [
        ...(await uefiFiles(context, shim)),
        ...(plan.startsFromBios ? [{ target: biosTriesName, content: encodeNoTries() }] : []),
      ];
    case 'pi-firmware':
      return [...(await raspberryPi5Files(kernel, uki)), ...keyFiles(signer)];
    case 'u-boot':
      return raspberryPiFiles({ ...context, ...kernel });
  }
}

/** The options on the kernel's command line that the initrd reads; see root/initrd/init. */
function rootWords(root: RootFileSystem): string {
  const blocks = root.dataBytes / verityBlockSize;
  return `roothash=${root.rootHash} trivet.root=${root.uuid} trivet.verity=${blocks},${root.salt}`;
}
