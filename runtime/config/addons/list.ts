/** The descriptions of all addons, in the order of the help. Their code is in `runtime/components/`. */

import { alerts } from './alerts.ts';
import { backup } from './backup.ts';
import { certificates } from './certificates.ts';
import { dashboard } from './dashboard.ts';
import type { AddonDescription, SettingsOf } from './description.ts';
import { fleet } from './fleet.ts';
import { ingress } from './ingress.ts';
import { loadBalancer } from './load-balancer.ts';
import { monitoring } from './monitoring.ts';
import { registry } from './registry.ts';
import { remoteAccess } from './remote-access.ts';
import { storage } from './storage.ts';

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

export type AddonName = keyof typeof all;
/** An addon that no source of configuration names is missing. */
export type AddonsConfig = { readonly [Name in AddonName]?: SettingsOf<(typeof all)[Name]> };

export const addons: Readonly<Record<AddonName, AddonDescription>> = all;
export const addonNames = Object.keys(all) as readonly AddonName[];

export function isAddonName(name: string): name is AddonName {
  return Object.hasOwn(all, name);
}

/** Returns the settings of an addon, or its defaults if it is not configured. */
export function addonSettings<Name extends AddonName>(config: { readonly addons: AddonsConfig }, name: Name) {
  const defaults = Object.entries(addons[name].settings).map(([key, setting]) => [key, setting.default]);
  return { enabled: false, ...Object.fromEntries(defaults), ...config.addons[name] } as NonNullable<
    AddonsConfig[Name]
  >;
}
