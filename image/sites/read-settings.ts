/** Reads a folder's `settings.yaml`, which has the form of a machine's configuration. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { hasOnlyComments, parseCheckedYaml } from '../../runtime/config/checked-yaml.ts';
import { explainUnknown, type Settings, settableFields } from '../../runtime/config/cluster-settings.ts';
import { partialConfigSchema } from '../../runtime/config/schema.ts';
import { refuseText } from '../../runtime/config/yaml-faults.ts';

/** Returns the written fields as the cluster stores them, without defaults. @throws YamlFaultsError */
export function readSettings(text: string, file: string): Settings {
  if (hasOnlyComments(text)) return {};
  const noMap = 'settings are a map of fields, such as "updates: { timeZone: Europe/Oslo }"';
  const { own, value, lineOf } = parseCheckedYaml(text, file, partialConfigSchema, noMap);
  const { addons, ...others } = own;
  const settings = Object.fromEntries(fieldsIn(others));
  for (const key of Object.keys(settings)) {
    const unknown = explainUnknown(key);
    if (unknown !== null) throw refuseText(file, unknown, lineOf(key.split('.')));
  }
  if (value.api?.version) settings['api.version'] = value.api.version;
  for (const [name, all] of Object.entries(value.addons ?? {})) {
    const written = Object.keys((addons as Settings)[name] ?? {});
    const fields = Object.entries(all).filter(([field]) => field === 'enabled' || written.includes(field));
    settings[`addons.${name}`] = Object.fromEntries(fields);
  }
  if (!value.addons?.fleet) return settings;
  const { intervalSeconds, ...fixed } = settings['addons.fleet'] as Settings;
  if (!isDeepStrictEqual(fixed, { enabled: true }))
    throw refuseText(
      file,
      'addons.fleet: only intervalSeconds can be published. Names and labels are in fleet.json, and a site without the addon could not be reached again.',
      lineOf(['addons', 'fleet']),
    );
  return { ...settings, 'addons.fleet': intervalSeconds ? { intervalSeconds } : {} };
}

function fieldsIn(tree: object, prefix = ''): [string, unknown][] {
  return Object.entries(tree).flatMap(([name, value]): [string, unknown][] => {
    const key = prefix + name;
    const isSection = !Object.hasOwn(settableFields, key) && value?.constructor === Object;
    return isSection ? fieldsIn(value, `${key}.`) : [[key, value]];
  });
}
