/** Makes the parts of a disk image: executable, root file system, initrd, kernel image and boot partition. */

import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { biosTriesName, encodeNoTries } from '../../runtime/machine/updates/bios/bios-tries.ts';
import { lackingAddonsLine } from '../../runtime/machine/updates/lacking-addons.ts';
import { lackingDriversLines } from '../../runtime/machine/updates/require-compatible.ts';
import type { Cache } from '../base/cache/cache.ts';
import { SideJobs } from '../base/process/side-jobs.ts';
import type { Progress } from '../base/progress.ts';
import type { Executable } from './binary/binary.ts';
import { type BiosLoader, buildBiosLoader } from './boot/bios/grub.ts';
import { type BoardKernel, provideBoardKernel } from './boot/board-kernel.ts';
import type { BootFile } from './boot/boot-file.ts';
import { buildEsp } from './boot/esp.ts';
import type { InitrdDrivers } from './boot/initrd-modules.ts';
import { raspberryPiFiles } from './boot/raspberry-pi.ts';
import { raspberryPi5Files } from './boot/raspberry-pi-5.ts';
import { rootLoaderFiles } from './boot/root-loader.ts';
import { type ShimFile, shimFiles } from './boot/shim.ts';
import { keyFiles, uefiFiles } from './boot/uefi.ts';
import { buildUki } from './boot/uki.ts';
import { makeAddonImages } from './containers/addon-images.ts';
import { fitAddons, lackingAddons } from './containers/fit-addons.ts';
import { archivesOf, type MadeImage, makeImages } from './containers/make-images.ts';
import { writeInitrd } from './drivers/boot-drivers.ts';
import { provideDrivers, type RootDrivers } from './drivers/root-drivers.ts';
import { buildNative } from './native/build.ts';
import { packageFile } from './packages/fetch.ts';
import type { InputLock, Inputs } from './packages/inputs.ts';
import { describeImage } from './plan/image-description.ts';
import type { ImagePlan } from './plan/plan.ts';
import { buildBase } from './root/base.ts';
import { composeRoot } from './root/compose.ts';
import type { PackageSource } from './root/copyrights.ts';
import { engineFile, packEngine } from './root/engine.ts';
import { makeRootFileSystem, type RootFileSystem, verityBlockSize } from './root/erofs.ts';
import { identityOf } from './root/identity.ts';
import { type KernelModules, kernelFileOf } from './root/modules.ts';
import type { Signer } from './signing/signer.ts';

export interface PartsOptions {
  readonly plan: ImagePlan;
  /** The directory of the recipe, to which its paths are relative. */
  readonly recipeDirectory: string;
  readonly signer: Signer;
  readonly inputs: Inputs;
  readonly cache: Cache;
  readonly progress: Progress;
  /** The directory for the new files. */
  readonly workDirectory: string;
}

export interface ImageParts {
  readonly binary: Executable;
  readonly modules: KernelModules;
  readonly boardKernel: BoardKernel;
  /** The container images in the root file system. */
  readonly images: readonly MadeImage[];
  /** The tree of the root file system, and the files that were made from it. */
  readonly tree: string;
  readonly root: RootFileSystem;
  readonly kernelFile: string;
  readonly initrdFile: string;
  readonly initrdDrivers: InitrdDrivers;
  readonly commandLine: string;
  /** The signed kernel image (UKI), and the boot partition that contains it. */
  readonly ukiFile: string;
  readonly espFile: string;
  readonly bios: BiosLoader | null;
  readonly shim: readonly ShimFile[];
}

export async function makeParts(options: PartsOptions, executable: Promise<Executable>): Promise<ImageParts> {
  const { plan, signer, inputs, cache, progress, workDirectory } = options;
  const { architecture, sourceDateEpoch } = plan;
  const { packageTree, extraTree, toolchain } = inputs;
  const tools = { tree: inputs.toolTree, sourceDateEpoch };

  // The stages of these jobs count only the time that the build waits for them.
  await using jobs = new SideJobs();
  const packing = jobs.add(packEngine({ cache, tools, packageTree }));
  const driverOptions = { plan, inputs, cache, tools, warn: (text: string) => progress.warn(text) };
  const drivers = await progress.stage('modules', () => provideDrivers(driverOptions));
  const { modules } = drivers;
  const encryptsData = plan.dataEncryption !== undefined;

  const native = await buildNative({ cache, architecture, toolchain });
  const ownImages = await progress.stage('container images', () =>
    makeImages({
      images: plan.images,
      packages: inputs.lock.images,
      packageFile: (item) => packageFile(cache, item),
      pause: native.pause,
      recipeDirectory: options.recipeDirectory,
      warn: (text) => progress.warn(text),
      architecture,
      sourceDateEpoch,
      cache,
    }),
  );
  const addonImages = await progress.stage('addons', () =>
    makeAddonImages({ cache, architecture, sourceDateEpoch }, inputs.lock.images),
  );

  const at = (name: string): string => path.join(workDirectory, name);
  const boardKernel = await provideBoardKernel({
    plan,
    packageTree,
    modules,
    tools,
    output: at('trees'),
    warn: (text) => progress.warn(text),
  });
  const description = describeImage(plan, signer);
  const bootLoader =
    plan.target.bootChain === 'systemd-boot'
      ? await rootLoaderFiles({ packageTree, architecture, signer, encryptsData })
      : {};
  const engine = await progress.stage('container engine', () => packing);
  const initrdFile = at('initrd');
  const initrd = jobs.add(writeInitrd(driverOptions, drivers, initrdFile));
  const binary = await progress.stage('executable', () => executable);
  const tree = at('root');
  const makeRoot = (ofAddons: readonly MadeImage[]) =>
    drivers.fitRoot((kept) => makeRootWith(kept, ofAddons));
  const makeRootWith = async (kept: RootDrivers, ofAddons: readonly MadeImage[]) => {
    const base = await progress.stage('base', () =>
      buildBase({
        cache,
        architecture,
        packageTree,
        engine,
        encryptsData,
        guestAgents: plan.guestAgents,
        ...kept,
      }),
    );
    const images = [...ownImages, ...ofAddons];
    await rm(tree, { recursive: true, force: true });
    await progress.stage('root tree', () =>
      composeRoot({
        plan,
        description,
        tools,
        base,
        packageTree,
        extraTree,
        images,
        native: native.native,
        bootLoader,
        output: tree,
        sources: sourcesOf(inputs),
        binary: binary.file,
        licensesText: binary.notices.text,
      }),
    );
    const identity = await identityOf({
      plan,
      description,
      inputs,
      programs: [binary.file, native.native],
      base,
      images,
    });
    const root = await progress.stage('file system', () =>
      makeRootFileSystem({
        tools,
        tree,
        archives: archivesOf(images),
        storedFiles: [engineFile],
        outputDirectory: workDirectory,
        ...identity,
      }),
    );
    return { images, root };
  };
  const { images, root, lackingDrivers } = await fitAddons(plan, addonImages, makeRoot, (text) =>
    progress.warn(text),
  );

  const initrdDrivers = await progress.stage('initrd', () => initrd);
  const kernelFile = kernelFileOf(packageTree, modules.kernelVersion, 'vmlinuz');
  const commandLine = `${plan.commandLine} ${rootWords(root)}`;
  const [ukiFile, espFile] = [at('kernel.efi'), at('esp.fat')];
  const bios = plan.startsFromBios ? await buildBiosLoader(tools, packageTree, workDirectory) : null;
  const shim = plan.hasShim ? await shimFiles(packageTree, architecture) : [];
  await progress.stage('boot', async () => {
    const { kernelVersion } = modules;
    const unsigned = await buildUki({
      architecture,
      packageTree,
      kernelVersion,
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
    const files = await bootFiles(plan, inputs, boardKernel, signer, { uki, shim });
    const { bootChain } = plan.target;
    await buildEsp({
      tools,
      uki,
      files,
      bootChain,
      sizeBytes: plan.espBytes,
      workDirectory,
      output: espFile,
    });
  });
  return {
    binary,
    modules,
    boardKernel,
    images,
    tree,
    root,
    kernelFile,
    initrdFile,
    initrdDrivers,
    commandLine,
    ukiFile,
    espFile,
    bios,
    shim,
  };
}

/**
 * The Debian packages of the image. The list includes packages whose files are only in the initrd or the
 * kernel image.
 */
function sourcesOf({ lock, packageTree, extraTree }: Inputs): readonly PackageSource[] {
  const names = (packages: InputLock['base']): readonly string[] => packages.map(({ name }) => name);
  const base = { tree: packageTree, packages: names(lock.base) };
  return extraTree === null ? [base] : [base, { tree: extraTree, packages: names(lock.extra) }];
}

async function bootFiles(
  plan: ImagePlan,
  { packageTree }: Inputs,
  kernel: BoardKernel,
  signer: Signer,
  { uki, shim }: { readonly uki: Uint8Array; readonly shim: readonly ShimFile[] },
): Promise<readonly BootFile[]> {
  const { architecture, sourceDateEpoch, target } = plan;
  switch (target.bootChain) {
    case 'systemd-boot':
      return [
        ...(await uefiFiles(packageTree, architecture, signer, shim)),
        ...(plan.startsFromBios ? [{ target: biosTriesName, content: encodeNoTries() }] : []),
      ];
    case 'pi-firmware':
      return [...(await raspberryPi5Files(kernel, uki)), ...keyFiles(signer)];
    case 'u-boot':
      return raspberryPiFiles({ ...kernel, sourceDateEpoch, signer });
  }
}

/** The options on the kernel's command line that the initrd reads; see root/initrd/init. */
function rootWords(root: RootFileSystem): string {
  const blocks = root.dataBytes / verityBlockSize;
  return `roothash=${root.rootHash} trivet.root=${root.uuid} trivet.verity=${blocks},${root.salt}`;
}
