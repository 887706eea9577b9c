/** Decides how the cluster's settings must change to match the published ones. Pure. */
import { isDeepStrictEqual } from 'node:util';
import type { AdminParams } from '../../../admin/methods.ts';
import type { Settings } from '../../../config/cluster-settings.ts';

export type Change = Exclude<AdminParams<'settings'>, { action: 'list' }>;

/** Names each setting. Those of addons count one by one, as `addons.NAME.FIELD`. */
export function namesIn(settings: Settings): string[] {
  return Object.entries(settings).flatMap(([key, value]) =>
    key.startsWith('addons.') ? Object.keys(value ?? {}).map((field) => `${key}.${field}`) : key,
  );
}

/** @param owned the names that were published earlier. Other settings of the site stay as they are. */
export function planSettings(
  current: Settings,
  wanted: Settings,
  owned: readonly string[],
): readonly Change[] {
  return Object.keys({ ...current, ...wanted }).flatMap((key): Change[] => {
    if (key.startsWith('addons.'))
      return planAddon(key, (current[key] ?? {}) as Settings, (wanted[key] ?? {}) as Settings, owned);
    if (!Object.hasOwn(wanted, key)) return owned.includes(key) ? [{ action: 'unset', key }] : [];
    return isDeepStrictEqual(current[key], wanted[key]) ? [] : [{ action: 'set', key, value: wanted[key] }];
  });
}

function planAddon(key: string, current: Settings, wanted: Settings, owned: readonly string[]): Change[] {
  const dropped = Object.keys(current).filter(
    (field) => !Object.hasOwn(wanted, field) && owned.includes(`${key}.${field}`),
  );
  const changed = Object.entries(wanted).filter(
    ([field, value]) => !isDeepStrictEqual(current[field], value),
  );
  if (dropped.length + changed.length === 0) return [];
  if (changed.length === 0 && dropped.length === Object.keys(current).length)
    return [{ action: 'unset', key }];
  return [
    {
      action: 'merge',
      key,
      value: Object.fromEntries([...changed, ...dropped.map((field) => [field, null])]),
    },
  ];
}
