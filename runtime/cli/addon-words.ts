/** Reads the name and the settings of an addon from the command line. Throws usage errors. */
import { readFileSync, statSync } from 'node:fs';
import type { AddonSetting, SettingValue } from '../components/declaration.ts';
import { type AddonName, addonNames, addons, isAddonName } from '../config/addons/list.ts';
import { splitList } from '../config/addons/schema.ts';
import { maxPartCharacters } from '../config/cluster-settings.ts';
import { nearestWord } from '../config/did-you-mean.ts';
import { checkPartialConfig } from '../config/partial.ts';
import { requireText } from '../config/read-yaml.ts';
import { usageError } from './words/command-error.ts';

/** Names that people know from other systems. */
const elsewhere = new Map([
  ['metallb', 'load-balancer'],
  ['servicelb', 'load-balancer'],
  ['traefik', 'ingress'],
  ['ingress-nginx', 'ingress'],
  ['cert-manager', 'certificates'],
]);
const alwaysOn = ['dns', 'rbac', 'ha-cluster', 'hostpath-storage', 'network-policy'];
const truth = new Map(['true', 'yes', 'on', 'false', 'no', 'off'].map((word, index) => [word, index < 3]));

export function readAddonName(word: string): AddonName {
  if (isAddonName(word)) return word;
  if (alwaysOn.includes(word)) throw usageError(`${word} is not an addon: it is always on.`);
  const nearest = elsewhere.get(word) ?? nearestWord(word, addonNames);
  throw usageError(
    `There is no addon ${quote(word)}: ${nearest ? `did you mean "${nearest}"?` : `use ${addonNames.join(', ')}.`}`,
  );
}

/** Returns the changes. Null removes a setting. */
export function readChanges(
  name: AddonName,
  set: readonly string[],
  unset: readonly string[],
): Record<string, unknown> {
  const values = set.map((word) => {
    const [, key = word, text] = /^([^=]*)=(.*)$/s.exec(word) ?? [];
    const setting = settingOf(name, key);
    if (text === undefined) throw usageError(`--set ${key} has no value: write --set ${key}=VALUE.`);
    const value = readValue(setting, text.startsWith('@') ? readFile(key, text.slice(1)) : text);
    return [key, setting.normalise?.(value) ?? value] as const;
  });
  for (const key of unset) settingOf(name, key);
  const keys = [...values.map(([key]) => key), ...unset];
  const repeated = keys.find((key, index) => keys.indexOf(key) < index);
  if (repeated) throw usageError(`${repeated} is given twice: give it once, and write a list with commas.`);
  try {
    checkPartialConfig(JSON.stringify({ addons: { [name]: Object.fromEntries(values) } }), '--set');
  } catch (error) {
    throw usageError(
      `${(error as Error).message.replaceAll(`, line 1: addons.${name}.`, ' ')}. Nothing was changed.`,
    );
  }
  return Object.fromEntries([...values, ...unset.map((key) => [key, null])]);
}

function settingOf(name: AddonName, key: string): AddonSetting {
  const { settings } = addons[name];
  if (Object.hasOwn(settings, key)) return settings[key]!;
  const nearest = nearestWord(key, Object.keys(settings));
  const advice = nearest
    ? `did you mean "${nearest}"?`
    : `its settings are ${Object.keys(settings).join(', ')}.`;
  throw usageError(`${name} has no setting ${quote(key)}: ${advice}`);
}

/** A text of the wrong type stays a text, so that the schema explains the fault. */
function readValue({ default: usual }: AddonSetting, text: string): SettingValue {
  if (typeof usual === 'number') return /^\s*-?\d+\s*$/.test(text) ? Number(text) : text;
  if (typeof usual === 'boolean') return truth.get(text.trim().toLowerCase()) ?? text;
  return typeof usual === 'string'
    ? text.trim()
    : splitList(text.replace(/^[[{](.*)[\]}]$/, '$1').replaceAll('\n', ','));
}

function readFile(key: string, file: string): string {
  try {
    const found = statSync(file);
    if (found.isFile() && found.size <= maxPartCharacters.addons)
      return requireText(readFileSync(file), file);
  } catch {
    // The message below covers a missing, unreadable or binary file.
  }
  throw usageError(`--set ${key}: ${quote(file)} is not a readable text file of at most 64 KiB.`);
}

function quote(word: string): string {
  return JSON.stringify(word.slice(0, 200));
}
