/**
 * `trivet config set`, `unset` and `settings`: change and list the settings that the cluster keeps for all
 * nodes. They work on any member.
 */

import { readFileSync, statSync } from 'node:fs';
import { parse, stringify } from 'yaml';
import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { AdminParams } from '../admin/methods.ts';
import type { SettingsAnswer } from '../admin/protocol.ts';
import { binaryUnits, decimalUnits } from '../base/quantity-units.ts';
import { explainUnknown, maxPartCharacters, settableFields, treeOf } from '../config/cluster-settings.ts';
import { checkPartialConfig } from '../config/partial.ts';
import { requireText } from '../config/read-yaml.ts';
import { isCaFile } from '../config/registries-schema.ts';
import { refuseText, YamlFaultsError } from '../config/yaml-faults.ts';
import { printText } from './print.ts';
import type { Input } from './words/command.ts';
import { usageError } from './words/command-error.ts';

const operations = {
  set: 'trivet config set KEY VALUE',
  unset: 'trivet config unset KEY',
  settings: 'trivet config settings',
} as const;
type Operation = keyof typeof operations;

const wordCounts: Readonly<Record<Operation, number>> = { set: 2, unset: 1, settings: 0 };

export function isSettingsOperation(operation: string | undefined): operation is Operation {
  return operation !== undefined && Object.hasOwn(operations, operation);
}

export async function settingsCommand(
  operation: Operation,
  agent: AgentAddress,
  input: Input,
): Promise<void> {
  const words = input.args.slice(1);
  if (words.length !== wordCounts[operation]) throw usageError(`Usage: ${operations[operation]}`);
  const [key = '', written = ''] = words;
  const answer = await askAgent(agent, 'settings', paramsOf(operation, key, written));
  const text = operation === 'settings' ? formatSettings(answer) : formatChange(answer, key);
  printText(input, answer, text);
}

function paramsOf(operation: Operation, key: string, written: string): AdminParams<'settings'> {
  switch (operation) {
    case 'set':
      return { action: 'set', key, value: readValue(key, written) };
    case 'unset':
      return { action: 'unset', key };
    case 'settings':
      return { action: 'list' };
  }
}

/**
 * Reads a value as it would be written in a configuration file. Throws a usage error if the cluster has no
 * such setting, or if the value is wrong. For a wrong value, the message is the same as for a configuration
 * file.
 */
export function readValue(key: string, written: string): unknown {
  const unknown = explainUnknown(key);
  if (unknown !== null) throw usageError(`${unknown}. Nothing was changed.`);
  let value: unknown;
  try {
    value = key.endsWith('Bytes') ? readBytes(written) : parse(written, { logLevel: 'error' });
    if (key === 'registries' && Array.isArray(value)) value = value.map(withCaText);
    checkPartialConfig(JSON.stringify(treeOf(key, value)), 'value');
  } catch (error) {
    const problem = error instanceof YamlFaultsError ? error.message : `${key}: this is not YAML: ${written}`;
    throw usageError(`${problem.replace(/^value, line 1: /gm, '')}. Nothing was changed.`);
  }
  return value;
}

/** Replaces the path in the field `ca` of a registry by the text of the file. Throws `YamlFaultsError`. */
function withCaText(registry: { readonly ca?: unknown } | null): unknown {
  if (!isCaFile(registry?.ca)) return registry;
  const file = registry.ca;
  try {
    const found = statSync(file);
    if (found.isFile() && found.size <= maxPartCharacters.registries)
      return { ...registry, ca: requireText(readFileSync(file), file) };
  } catch {
    // The message below covers a missing, unreadable or binary file.
  }
  throw refuseText(
    'value',
    `registries: ca: ${JSON.stringify(file.slice(0, 200))} is not a readable PEM file of at most 64 KiB`,
  );
}

/** Accepts sizes as Kubernetes writes them, such as `1Gi`. */
function readBytes(written: string): unknown {
  const [, digits, unit = ''] = /^(\d+(?:\.\d+)?)([kMGT]|[KMGT]i)$/.exec(written.trim()) ?? [];
  if (digits === undefined) return parse(written, { logLevel: 'error' });
  return Number(digits) * 2 ** (binaryUnits[unit] ?? 0) * 10 ** (decimalUnits[unit] ?? 0);
}

/** Says which value a setting has now, and when it takes effect. */
export function formatChange({ settings }: SettingsAnswer, key: string): string {
  const set = settings.find((each) => each.key === key);
  const isNow = settableFields[key] !== 'nextStart';
  if (set === undefined) {
    const when = isNow ? 'from now on' : 'from its next start on (an update, or a restart of the machine)';
    return `${key} is not set in the cluster any more: each node uses its own configuration, ${when}.\n`;
  }
  const value = JSON.stringify(set.value, (name, inner) => (name === 'ca' ? '(certificate)' : inner));
  if (set.takes === 'now') return `${key} is ${value} in the whole cluster now.\n`;
  return `${key} is ${value} in the whole cluster: each node uses it from its next start on (an update, or a restart of the machine).\n`;
}

export function formatSettings({ settings }: SettingsAnswer): string {
  if (settings.length === 0)
    return `No setting is set in the cluster. Possible settings: ${Object.keys(settableFields).join(', ')}.\n`;
  const notes = { now: '', nextStart: '  # used by each node from its next start on' };
  return settings
    .map(({ key, value, takes }) => {
      const note = takes === null ? '  # unknown to this version, which keeps it unchanged' : notes[takes];
      return `${key}: ${stringify(value, { collectionStyle: 'flow', lineWidth: 0 }).trimEnd()}${note}\n`;
    })
    .join('');
}
