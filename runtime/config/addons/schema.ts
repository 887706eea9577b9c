/** The section `addons` of a configuration or recipe, made from the descriptions of the addons. */
import * as z from 'zod';
import type { Addon, AddonSetting, SettingValue } from '../../components/declaration.ts';
import { type AddonName, type AddonsConfig, addonNames, addons } from './list.ts';

const maxTextCharacters = 16 * 1024;
const maxItems = 64;

const byName = z.strictObject(
  Object.fromEntries(addonNames.map((name) => [name, addonSchema(addons[name])])),
);

/** A list of names is a short form. `meta` tells editors about the short forms. */
export const addonsSchema = z
  .preprocess(expandNames, byName)
  .prefault({})
  .meta({
    type: ['object', 'array'],
    items: { enum: addonNames },
    description: 'The addons to enable, with their settings. `trivet enable` and `disable` override them.',
  }) as z.ZodType<AddonsConfig>;

/** Turns a list of names into a map, and leaves other values as they are. */
export function expandNames(value: unknown): unknown {
  return isNames(value) ? Object.fromEntries(value.map((name) => [name, {}])) : value;
}

function isNames(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((name) => typeof name === 'string');
}

/** Leaves out the settings of later versions, so that they do not switch the addon off on this node. */
export function knownSettings(name: AddonName, stored: unknown): unknown {
  if (typeof stored !== 'object' || stored === null) return stored;
  return Object.fromEntries(
    Object.entries(stored).filter(([key]) => key === 'enabled' || Object.hasOwn(addons[name].settings, key)),
  );
}

/** `NAME:` without a value, `NAME: true` and `NAME: false` are short forms. */
function addonSchema({ summary, settings }: Addon) {
  const fields = z.strictObject({
    enabled: z.boolean().default(true).describe('Whether the addon runs.'),
    ...Object.fromEntries(Object.entries(settings).map(([key, setting]) => [key, settingSchema(setting)])),
  });
  const expand = (value: unknown) =>
    value === null || typeof value === 'boolean' ? { enabled: value ?? true } : value;
  return z
    .preprocess(expand, fields)
    .optional()
    .meta({ type: ['object', 'boolean', 'null'], description: `${summary}.` });
}

function settingSchema(setting: AddonSetting) {
  const { normalise } = setting;
  return (normalise ? typeOf(setting).overwrite(normalise) : typeOf(setting))
    .check(({ value, issues }) => {
      const message = issues.length === 0 && setting.validate?.(value);
      if (message) issues.push({ code: 'custom', input: value, message });
    })
    .default(setting.default)
    .describe(setting.meaning);
}

function typeOf({
  default: usual,
  choices,
  range = [0, Number.MAX_SAFE_INTEGER],
}: AddonSetting): z.ZodType<SettingValue> {
  if (typeof usual === 'boolean') return z.boolean();
  if (typeof usual === 'number') return z.int().min(range[0]).max(range[1]);
  const text = choices === undefined ? z.string().max(maxTextCharacters) : z.enum(choices);
  if (typeof usual === 'string') return text;
  return z
    .preprocess(
      (value) => (typeof value === 'string' ? splitList(value) : value),
      z.array(text).max(maxItems),
    )
    .meta({ type: ['array', 'string'] });
}

export function splitList(text: string): readonly string[] {
  return text.split(',').flatMap((item) => item.trim() || []);
}
