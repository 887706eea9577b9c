/** The needs of all addons, for the builder, local clusters, `trivet install` and the manual. */
import { type AddonName, type AddonsConfig, addonNames, addons } from '../config/addons/list.ts';
import { portNumberOf } from './declaration.ts';
import { type DeclaredAddon, declarations } from './list.ts';

/** The ports with their literal values, from which the reports of local clusters get their types. */
export type DeclaredPort = Extract<DeclaredAddon, { ports: unknown }>['ports'][number];

export const addonNeeds = addonNames.map((addon) => ({ addon, ...addons[addon] }));
export const addonPorts = addonNeeds.flatMap(({ addon, ports = [] }) =>
  ports.map((port) => ({ addon, ...port })),
);
export const addonUnits = addonNeeds.flatMap(({ addon, units = [] }) =>
  units.map((unit) => ({ addon, ...unit })),
);
export const installedAddonUnits = addonUnits.filter(({ install }) => install !== undefined);
export const addonModules = addonNeeds.flatMap(({ modules = [] }) => modules);
export const selfContainedComponents = declarations
  .filter((one) => one.isSelfContained)
  .map(({ name }) => name);

export function isAddonEnabled(config: AddonsConfig, name: AddonName): boolean {
  return (config[name] ?? config[(addons[name].enabledBy as AddonName) ?? name])?.enabled === true;
}

/** Returns the ports of the enabled addons that are not for visitors, with the addons' names. */
export function reservedPortsOf(addons: AddonsConfig): ReadonlyMap<number, string> {
  const reserved = addonPorts.filter(
    ({ addon, isForVisitors }) => !isForVisitors && isAddonEnabled(addons, addon),
  );
  return new Map(reserved.map((port) => [portNumberOf(port, addons[port.addon]), port.addon]));
}
