/** The addons among the components, by name. */

import type { Addon, SettingsOf } from '../../components/declaration.ts';
import { type DeclaredAddon, declarations } from '../../components/list.ts';

export type AddonName = DeclaredAddon['name'];
/** An addon that no source of configuration names is missing. */
export type AddonsConfig = { readonly [One in DeclaredAddon as One['name']]?: SettingsOf<One> };

export const addons = Object.fromEntries(
  declarations.filter((one) => 'settings' in one).map((one) => [one.name, one]),
) as Readonly<Record<AddonName, Addon>>;
export const addonNames = Object.keys(addons) as readonly AddonName[];

export function isAddonName(name: string): name is AddonName {
  return Object.hasOwn(addons, name);
}

/** Returns the settings of an addon, or its defaults if it is not configured. */
export function addonSettings<Name extends AddonName>(config: { readonly addons: AddonsConfig }, name: Name) {
  const defaults = Object.entries(addons[name].settings).map(([key, setting]) => [key, setting.default]);
  return { enabled: false, ...Object.fromEntries(defaults), ...config.addons[name] } as NonNullable<
    AddonsConfig[Name]
  >;
}
