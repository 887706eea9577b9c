/** Compares what a device needs with the modules and the firmware that an image's initrd and root get. */
import type { ImagePlan } from '../../plan/plan.ts';
import { canonical, closure, type ModuleIndex, moduleName } from '../../root/module-index.ts';
import { readModuleList } from '../../root/module-list.ts';
import { chooseDrivers } from '../choose-drivers.ts';
import type { Device } from './device-list.ts';
import { findDrivers, type Purpose } from './find-drivers.ts';

export interface Kernel {
  readonly version: string;
  readonly index: ModuleIndex;
  /** Whether a built-in driver knows this name of a device tree. */
  hasBuiltIn(compatible: string): boolean;
  /** The firmware that a module declares. Only the packages of firmware-packages.ts are searched. */
  firmwareOf(
    file: string,
  ): Promise<readonly { readonly file: string; readonly package?: string | undefined }[]>;
}

/** Names of modules, without their dependencies, and names of packages. */
export interface ImageDrivers {
  readonly root: readonly string[];
  /** The modules that the initrd loads to find the boot disk, and to find a watchdog. */
  readonly disk: readonly string[];
  readonly watchdog: readonly string[];
  readonly packages: readonly string[];
}

export interface Verdict {
  readonly device: string;
  readonly purpose: Purpose;
  /** `unknown`: the kernel has no module for the device. */
  readonly state: 'ok' | 'missing' | 'unknown';
  readonly drivers: readonly string[];
  readonly missingModules: readonly string[];
  /** The packages with the drivers' firmware, and those of them that the image lacks. */
  readonly firmware: readonly string[];
  readonly missingFirmware: readonly string[];
  /** A file that the drivers may ask for, if none of their files is in the searched packages. */
  readonly otherFirmware: string | null;
}

/** Returns what a build of the plan contains, if its partitions have room for everything. */
export async function driversOfPlan(plan: ImagePlan, index: ModuleIndex): Promise<ImageDrivers> {
  // The recipe may name modules of `kernel.drivers`, which this check does not compile.
  const ofKernel = plan.extraModules.filter(
    (name) => !plan.hasExternalDrivers || index.files.has(canonical(name)),
  );
  const list = await readModuleList(plan, ofKernel);
  const { names, classes, stages, bootDrivers } = chooseDrivers(plan, index, list, plan.recipeModules);
  return {
    root: [...names, ...Object.values(classes).flat()],
    disk: [...stages.always, ...stages.disks, ...bootDrivers.ofClass, ...bootDrivers.ofRecipe],
    watchdog: stages.watchdog,
    packages: [...plan.firmwarePackages, ...plan.extraPackages],
  };
}

/** @param use the purpose of a device that another one depends on, such as the clock of a disk controller. */
export async function checkDevice(
  kernel: Kernel,
  image: ImageDrivers,
  device: Device,
  use?: Purpose,
): Promise<Verdict> {
  const { index } = kernel;
  const { drivers, partners, ...needs } = findDrivers(index, device);
  const purpose = use ?? needs.purpose;
  const filesOf = (names: readonly string[]) => closure(index.dependencies, new Map(), names, index.builtin);
  const present = filesOf(purpose === 'disk' || purpose === 'watchdog' ? image[purpose] : image.root).map(
    moduleName,
  );
  const missingModules = [...drivers, ...partners].filter(
    (name) => index.files.has(name) && !present.includes(name),
  );

  const declared = (await Promise.all(filesOf(drivers).map((file) => kernel.firmwareOf(file)))).flat();
  const firmware = [...new Set(declared.flatMap((one) => one.package ?? []))];
  const missingFirmware = firmware.filter((name) => !image.packages.includes(name));
  const compatible = device.alias.startsWith('of:') ? device.alias.split('C').slice(1) : [];
  const isKnown = drivers.length > 0 || compatible.some((name) => name !== '' && kernel.hasBuiltIn(name));
  const state = missingModules.length + missingFirmware.length > 0 ? 'missing' : 'ok';
  return {
    device: device.id,
    purpose,
    state: isKnown ? state : 'unknown',
    drivers,
    missingModules,
    firmware,
    missingFirmware,
    otherFirmware: firmware.length === 0 ? (declared[0]?.file ?? null) : null,
  };
}
