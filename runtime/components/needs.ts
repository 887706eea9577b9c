/**
 * The needs of all addons, for the builder, local clusters, `trivet install` and the manual. Unlike
 * `list.ts`, it leads to no code of a component, so the command line can bundle it.
 */
import { type AddonName, type AddonsConfig, addonNames } from '../config/addons/list.ts';
import { type AddonNeeds, portNumberOf } from '../config/addons/needs.ts';
import { needs as alerts } from './alerts/needs.ts';
import { needs as backup } from './backup/needs.ts';
import { needs as certificates } from './certificates/needs.ts';
import { needs as dashboard } from './dashboard/needs.ts';
import { needs as fleet } from './fleet/needs.ts';
import { needs as ingress } from './ingress/needs.ts';
import { needs as loadBalancer } from './load-balancer/needs.ts';
import { needs as monitoring } from './monitoring/needs.ts';
import { needs as registry } from './registry/needs.ts';
import { needs as remoteAccess } from './remote-access/needs.ts';
import { needs as storage } from './storage/needs.ts';

const all = {
  'load-balancer': loadBalancer,
  ingress,
  certificates,
  monitoring,
  alerts,
  dashboard,
  storage,
  backup,
  registry,
  fleet,
  'remote-access': remoteAccess,
};
const byName: Readonly<Record<AddonName, AddonNeeds>> = all;

/** The ports with their literal values, from which the reports of local clusters get their types. */
export type DeclaredPort = Extract<(typeof all)[AddonName], { ports: unknown }>['ports'][number];

export const addonNeeds = addonNames.map((addon) => ({ addon, ...byName[addon] }));
export const addonPorts = addonNeeds.flatMap(({ addon, ports = [] }) =>
  ports.map((port) => ({ addon, ...port })),
);
export const addonUnits = addonNeeds.flatMap(({ addon, units = [] }) =>
  units.map((unit) => ({ addon, ...unit })),
);
export const installedAddonUnits = addonUnits.filter(({ install }) => install !== undefined);
export const addonModules = addonNeeds.flatMap(({ modules = [] }) => modules);
export const selfContainedComponents = addonNeeds.flatMap(({ selfContained = [] }) => selfContained);

export function isAddonEnabled(addons: AddonsConfig, name: AddonName): boolean {
  return (addons[name] ?? addons[byName[name].enabledBy ?? name])?.enabled === true;
}

/** Returns the ports of the enabled addons that are not for visitors, with the addons' names. */
export function reservedPortsOf(addons: AddonsConfig): ReadonlyMap<number, string> {
  const reserved = addonPorts.filter(
    ({ addon, isForVisitors }) => !isForVisitors && isAddonEnabled(addons, addon),
  );
  return new Map(reserved.map((port) => [portNumberOf(port, addons[port.addon]), port.addon]));
}
