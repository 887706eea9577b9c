/**
 * Provides the modules of the root file system, as far as the slot has room for them. A module never ships
 * without its firmware, because a machine could not tell from the update that its card would stop working.
 */
import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import type { BuildContext } from '../context.ts';
import { fitsSlot } from '../disk/partitions.ts';
import type { BaseOptions } from '../root/base.ts';
import { moduleName } from '../root/module-index.ts';
import { readModuleList } from '../root/module-list.ts';
import { filesOf, readModuleIndex, selectModules } from '../root/modules.ts';
import { Additions } from './additions.ts';
import { chooseDrivers, describeExternal } from './choose-drivers.ts';
import { type DriverClass, driverClassNames } from './classes.ts';
import { findFirmware } from './firmware.ts';

export type RootDrivers = Pick<BaseOptions, 'modules' | 'firmware' | 'loadedAtBoot'>;

export type Drivers = Awaited<ReturnType<typeof provideDrivers>>;

export async function provideDrivers(context: BuildContext) {
  const { plan, cache, tools, packageTree, extraTree } = context;
  const index = await readModuleIndex(cache, tools, packageTree);
  const external = plan.hasExternalDrivers
    ? await (await import('./external/external-modules.ts')).provideExternalModules(context)
    : [];
  const { needed, withoutDevices } = describeExternal(external, index);
  const list = await readModuleList(plan, [...plan.extraModules, ...needed]);
  const choice = chooseDrivers(plan, index, list, [...new Set([...plan.recipeModules, ...withoutDevices])]);
  const namesOf = (parts: readonly DriverClass[]): readonly string[] => [
    ...choice.names,
    ...parts.flatMap((part) => choice.classes[part]),
  ];
  const modules = await selectModules(cache, tools, packageTree, namesOf(driverClassNames), external);
  const firmwareOf = async (parts: readonly DriverClass[]): Promise<Record<string, string>> => {
    if (plan.firmwarePackages.length === 0) return {};
    const found = Object.entries(await findFirmware(filesOf(modules, namesOf(parts)), [packageTree]));
    // The recipe's own packages are in the root as a whole.
    return Object.fromEntries(
      found.filter(([file]) => !extraTree || !existsSync(path.join(extraTree, file))),
    );
  };
  const bytesOf = async (parts: readonly DriverClass[]): Promise<number> =>
    [...filesOf(modules, namesOf(parts)), ...Object.values(await firmwareOf(parts))].reduce(
      (sum, file) => sum + statSync(file).size,
      0,
    );

  const leftOutOf = (kept: readonly DriverClass[]): readonly string[] => {
    const present = new Set(filesOf(modules, namesOf(kept)));
    const absent = filesOf(modules, namesOf(driverClassNames)).filter((file) => !present.has(file));
    // The kernel lists a loaded module with underscores.
    return absent.map(moduleName).sort();
  };

  const withoutClasses = await bytesOf([]);
  const sizes: { name: DriverClass; maxBytes: number }[] = [];
  for (const name of driverClassNames)
    sizes.push({ name, maxBytes: (await bytesOf([name])) - withoutClasses });
  const additions = new Additions(sizes, (leftOut) =>
    context.warn(
      `the slot is too small for all drivers, so these are left out: ${leftOut.join(', ')}. Machines that use them refuse the update: make room, or name their modules in kernel.modules (docs/hardware.md)`,
    ),
  );
  return {
    choice,
    /** All chosen modules, also those for which the slot has no room. */
    modules,
    /** Calls `make` with fewer drivers until the root fits, or only the named modules remain. */
    fitRoot: <Made extends { root: { dataBytes: number } }>(make: (drivers: RootDrivers) => Promise<Made>) =>
      additions.fit(
        async (kept) => ({
          lackingDrivers: leftOutOf(kept),
          ...(await make({
            modules: await selectModules(cache, tools, packageTree, namesOf(kept), external),
            firmware: await firmwareOf(kept),
            loadedAtBoot: choice.loadedAtBoot,
          })),
        }),
        ({ root }, savedBytes) => fitsSlot(plan.slotBytes, root.dataBytes - savedBytes),
      ),
  };
}
