/** Reads a folder's `settings.yaml`, which has the form of a machine's configuration. Pure. */

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { explainEndedKubernetes } from '../../../runtime/base/kubernetes-version.ts';
import { parseCheckedYaml } from '../../../runtime/config/checked-yaml.ts';
import { explainUnknown, type Settings, settableFields } from '../../../runtime/config/cluster-settings.ts';
import { hasOnlyComments } from '../../../runtime/config/read-yaml.ts';
import { partialConfigSchema } from '../../../runtime/config/schema.ts';
import { refuseText } from '../../../runtime/config/yaml-faults.ts';
import { hasPlaceholders, type Scope, substitute } from './render/substitute.ts';

const noMap = 'settings are a map of fields, such as "updates: { timeZone: Europe/Oslo }"';

/** Settings with placeholders are checked for each site, and all others at once. @throws YamlFaultsError */
export function settingsTemplate(text: string, file: string): (scope: Scope) => Settings {
  const parsed = hasOnlyComments(text) ? null : parseCheckedYaml(text, file, z.looseObject({}), noMap);
  if (parsed === null || !hasPlaceholders(parsed.own)) {
    const settings = readSettings(text, file);
    return () => settings;
  }
  return (scope) => {
    const filled = substitute(parsed.own, scope, (field) => `${file}, line ${parsed.lineOf(field)}`);
    try {
      return readSettings(JSON.stringify(filled), file);
    } catch (error) {
      // The line would be that of the JSON.
      if (error instanceof Error) error.message = error.message.replaceAll(`${file}, line 1`, file);
      throw error;
    }
  };
}

/** Returns the written fields as the cluster stores them, without defaults. @throws YamlFaultsError */
function readSettings(text: string, file: string): Settings {
  if (hasOnlyComments(text)) return {};
  const { own, value, lineOf } = parseCheckedYaml(text, file, partialConfigSchema, noMap);
  const { addons, ...others } = own;
  const settings = Object.fromEntries(fieldsIn(others));
  for (const key of Object.keys(settings)) {
    const unknown = explainUnknown(key);
    if (unknown !== null) throw refuseText(file, unknown, lineOf(key.split('.')));
  }
  const ended = explainEndedKubernetes(value.api?.version);
  if (ended !== null) throw refuseText(file, ended, lineOf(['api', 'version']));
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
