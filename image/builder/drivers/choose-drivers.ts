/** Decides which modules the root and the initrd get, from the lists, the classes and the recipe. Pure. */
import { addonModules } from '../../../runtime/components/needs.ts';
import { canonical, type ModuleIndex, moduleName } from '../root/module-index.ts';
import type { ModuleList, Platform } from '../root/module-list.ts';
import type { ExternalModule } from '../root/modules.ts';
import {
  below,
  type DriverClass,
  driverClassNames,
  exclusions,
  otherSubsystems,
  pathsOf,
} from './classes.ts';
import { moduleFields } from './module-fields.ts';

export interface DriverChoice extends ModuleList {
  /** The names of the root's further modules. */
  readonly classes: Readonly<Record<DriverClass, readonly string[]>>;
  /** The initrd's further modules, which it loads only for a matching device. */
  readonly bootDrivers: { readonly ofClass: readonly string[]; readonly ofRecipe: readonly string[] };
  /** The recipe's modules that trivet-modules.service loads. */
  readonly loadedAtBoot: readonly string[];
}

const isExcluded = below(exclusions.map(({ paths }) => paths).join(' '));
const isWatchdog = below('watchdog');
const isNetworkDriver = below('net');
/** The units of addons load their modules with options, and the initrd decides about softdog. */
const loadedElsewhere = [
  ...addonModules.flatMap(({ name, isLoadedByUnit }) => (isLoadedByUnit ? name : [])),
  'softdog',
];

/** @param ofRecipe the names in `kernel.modules`. */
export function chooseDrivers(
  platform: Platform,
  index: ModuleIndex,
  list: ModuleList,
  ofRecipe: readonly string[],
): DriverChoice {
  const usable = [...index.dependencies]
    .filter(([file, needed]) => !isExcluded(file) && !needed.some((one) => otherSubsystems.test(one)))
    .map(([file]) => file);
  const classes = Object.fromEntries(
    driverClassNames.map((name) => [name, usable.filter(below(pathsOf(name, platform))).map(moduleName)]),
  ) as Record<DriverClass, string[]>;

  const withDevices = new Set(index.aliases.map(({ module }) => module));
  const hasDevices = (name: string): boolean => withDevices.has(name);
  const own = ofRecipe.map(canonical).filter((name) => !loadedElsewhere.includes(name));
  const ownIn = (isIn: (file: string) => boolean) => own.filter((name) => isIn(index.files.get(name) ?? ''));
  const isForDisks = below(pathsOf('storage', { ...platform, target: { name: 'generic' } }));
  // Loading a card's driver before udev loads the others would change the order of the cards.
  const cards = ownIn(isNetworkDriver).filter(hasDevices);
  return {
    names: list.names,
    stages: { ...list.stages, watchdog: [...ownIn(isWatchdog), ...list.stages.watchdog] },
    classes,
    bootDrivers: {
      ofClass: classes.storage.filter(hasDevices),
      ofRecipe: ownIn(isForDisks).filter(hasDevices),
    },
    loadedAtBoot: own.filter((name) => !cards.includes(name)),
  };
}

/**
 * Returns the names of the external modules and of those that they need. udev loads a module when its device
 * appears, so only those `withoutDevices` must be loaded at boot.
 */
export function describeExternal(modules: readonly ExternalModule[], index: ModuleIndex) {
  const needed = modules.flatMap(({ name, content }) => {
    const wordsOf = (field: string) =>
      moduleFields(content, field)
        .join(' ')
        .match(/[\w-]+/g) ?? [];
    return [
      name,
      ...wordsOf('depends'),
      ...wordsOf('softdep').filter((one) => index.files.has(canonical(one))),
    ];
  });
  const hasDevices = ({ content }: ExternalModule): boolean =>
    moduleFields(content, 'alias').some((alias) => /^(?!devname:)\S+:/.test(alias));
  return { needed, withoutDevices: modules.filter((one) => !hasDevices(one)).map(({ name }) => name) };
}
