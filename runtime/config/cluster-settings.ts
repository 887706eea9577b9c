/**
 * Settings that the cluster keeps for all of its nodes (`trivet config set`). They override every other
 * source of configuration. Settings of a newer version are kept, but have no effect. Pure.
 */

import type * as z from 'zod';
import { orNull } from '../base/or-null.ts';
import { type AddonName, addonSettings, isAddonName } from './addons/list.ts';
import { knownSettings } from './addons/schema.ts';
import { oidcSchema } from './api-authentication-schema.ts';
import { auditSchema } from './audit-schema.ts';
import { nearestWord } from './did-you-mean.ts';
import { podSecuritySchema } from './pod-security-schema.ts';
import { type Config, partialConfigSchema } from './schema.ts';
import { nodeSyslogSchema } from './syslog-schema.ts';

/** The key is the full name of a field, such as `roles.voters`. */
export type Settings = Readonly<Record<string, unknown>>;

/** The configuration in force. `base` is the configuration without the cluster's settings. */
export interface ConfigInForce extends Config {
  readonly base: Config;
  /** The cluster's settings at the start. Default: none. */
  readonly settings?: Settings | null;
}

/**
 * The fields that the cluster can set, and when a new value of each takes effect: at once, or at the
 * node's next start. All other fields are set on each machine.
 */
export const settableFields: Readonly<Record<string, 'now' | 'nextStart'>> = {
  'roles.voters': 'now',
  'roles.standbys': 'now',
  'cluster.address': 'now',
  'cluster.certificateHours': 'now',
  'cluster.evictAfterSeconds': 'now',
  'cluster.localCopy': 'now',
  'cluster.imageSharing': 'now',
  'cluster.imageMegabitsPerSecond': 'now',
  'cluster.preferDualStack': 'now',
  'cluster.trashDays': 'now',
  'cluster.retireAfterMinutes': 'now',
  'cluster.blockedForPods': 'now',
  'cluster.enrolment.nodes': 'now',
  'cluster.enrolment.hours': 'now',
  'cluster.enrolment.serials': 'now',
  'api.version': 'now',
  'api.audit': 'now',
  'api.oidc': 'now',
  'api.podSecurity': 'now',
  'api.denyServiceExternalIPs': 'now',
  'manifests.sources': 'now',
  registries: 'now',
  'updates.automatic': 'now',
  'updates.windows': 'now',
  'updates.timeZone': 'now',
  'updates.drainMinutes': 'now',
  'updates.strict': 'now',
  'updates.settleMinutes': 'now',
  'scheduler.percentageOfNodesToScore': 'now',
  'scheduler.profiles': 'now',
  'node.addQuotas': 'now',
  'node.forwarding': 'now',
  'node.syslog': 'now',
  'node.timeZone': 'now',
  'node.disks': 'nextStart',
  'node.proxyHealthAddress': 'nextStart',
  'node.maxPods': 'nextStart',
  'node.allowedSysctls': 'nextStart',
  'datastore.spaceLimitBytes': 'nextStart',
  'datastore.historySeconds': 'nextStart',
  'datastore.keepRevisions': 'nextStart',
  'datastore.keepEntries': 'nextStart',
  'datastore.compactEvery': 'nextStart',
};

/**
 * The settings are stored in parts, each with its own key in the datastore and its own file on a node.
 */
export const settingsParts = ['settings', 'registries', 'addons', 'access'] as const;
export type SettingsPart = (typeof settingsParts)[number];

/** The maximum length of each part, as encoded text. */
export const maxPartCharacters = {
  settings: 16 * 1024,
  registries: 64 * 1024,
  addons: 64 * 1024,
  access: 128 * 1024,
} as const;

/** The settings of the part `access`. Each replaces a whole section, and gets that section's defaults. */
const accessSchemas: ReadonlyMap<string, z.ZodType> = new Map<string, z.ZodType>([
  ['api.audit', auditSchema],
  ['api.oidc', oidcSchema],
  ['node.syslog', nodeSyslogSchema],
  ['api.podSecurity', podSecuritySchema],
]);

export function partOf(key: string): SettingsPart {
  if (accessSchemas.has(key)) return 'access';
  if (key.startsWith('addons.') || key === 'cluster.address' || key === 'api.version') return 'addons';
  return key === 'registries' ? 'registries' : 'settings';
}

/** Each addon has one key, `addons.NAME`, with the fields that commands have set. Null for other keys. */
export function addonOfKey(key: string): AddonName | null {
  const name = /^addons\.(.*)/.exec(key)?.[1] ?? '';
  return isAddonName(name) ? name : null;
}

/** Returns the settings of all parts together. An invalid text counts as empty. */
export function joinParts(textOf: (part: SettingsPart) => string): Settings {
  return Object.fromEntries(
    settingsParts.flatMap((part) => Object.entries(parseSettings(textOf(part), part) ?? {})),
  );
}

/** Returns null if the text is not a map of settings. */
export function parseSettings(text: string, part: SettingsPart = 'settings'): Settings | null {
  if (text.length > maxPartCharacters[part]) return null;
  const value: unknown = orNull(() => JSON.parse(text));
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : null;
}

/** Sorts the settings by name, so that equal settings have equal texts. */
export function encodeSettings(settings: Settings): string {
  return JSON.stringify(Object.fromEntries(Object.entries(settings).sort(([a], [b]) => (a < b ? -1 : 1))));
}

export interface ValidatedSettings {
  readonly accepted: Settings;
  /** The accepted settings, as nested objects like those of a configuration. */
  readonly tree: Readonly<Record<string, unknown>>;
  /** Why settings were not accepted, as sentences without a full stop. */
  readonly problems: readonly string[];
}

/** Checks each setting separately, so that an invalid or unknown one does not affect the others. */
export function validateSettings(settings: Settings): ValidatedSettings {
  const verdict = Object.entries(settings).map(([key, stored]) => {
    const addon = addonOfKey(key);
    const value = addon ? knownSettings(addon, stored) : stored;
    return { key, value, problem: decide(key, value) };
  });
  const accepted = verdict.filter(({ problem }) => problem === null);
  return {
    accepted: Object.fromEntries(accepted.map(({ key, value }) => [key, value])),
    tree: accepted.reduce((tree, { key, value }) => put(tree, key.split('.'), value), {}),
    problems: verdict.flatMap(({ problem }) => problem ?? []),
  };
}

/** Returns one setting as a nested object: the key `roles.voters` becomes `{ roles: { voters: value } }`. */
export function treeOf(key: string, value: unknown): Readonly<Record<string, unknown>> {
  return put({}, key.split('.'), value);
}

/** Returns the configuration with all accepted settings. */
export function overlaySettings(base: Config, settings: Settings): Config {
  const { accepted } = validateSettings(settings);
  let config: Record<string, unknown> = { ...base };
  for (const [key, value] of Object.entries(accepted)) {
    const addon = addonOfKey(key);
    config = put(
      config,
      key.split('.'),
      addon
        ? { ...addonSettings(base, addon), ...(value as object) }
        : (accessSchemas.get(key)?.parse(value) ?? value),
    );
  }
  return config as Config;
}

/** Returns a message if the setting does not exist, otherwise null. */
export function explainUnknown(key: string): string | null {
  if (Object.hasOwn(settableFields, key)) return null;
  if (/^addons\b/.test(key)) return 'addons have their own command: trivet enable ADDON --set KEY=VALUE';
  if (/^network\b/.test(key))
    return 'the network is no setting, because settings are not secret: write it into network.yaml, for a fleet’s folder or for the Secret kube-system/trivet-network';
  const known = Object.keys(settableFields);
  const nearest = nearestWord(key, known);
  const right = nearest ? `did you mean "${nearest}"?` : `its settings are ${known.join(', ')}`;
  return `the cluster has no setting "${key}": ${right}; all other fields are set on each machine (in trivet.yaml on its boot partition; see trivet config --explain)`;
}

/** Returns the first fault of a setting's value. */
export function findIssue(key: string, value: unknown): { readonly message: string } | undefined {
  const schema = accessSchemas.get(key);
  if (schema === undefined) return partialConfigSchema.safeParse(treeOf(key, value)).error?.issues[0];
  const issue = schema.safeParse(value).error?.issues[0];
  return issue?.path.length ? { message: `${issue.path.join('.')}: ${issue.message}` } : issue;
}

function decide(key: string, value: unknown): string | null {
  if (!Object.hasOwn(settableFields, key) && addonOfKey(key) === null)
    return `${printable(key)} is a setting that this version does not know: it is kept, but has no effect`;
  const issue = findIssue(key, value);
  return issue === undefined ? null : `${key} is not valid in this version: ${issue.message}`;
}

/** The key may come from another version of the program. Make it safe to print. */
function printable(key: string): string {
  return key.replace(/[^\x20-\x7e]/g, '?').slice(0, 80);
}

function put(
  tree: Readonly<Record<string, unknown>>,
  path: readonly string[],
  value: unknown,
): Record<string, unknown> {
  const [step = '', ...rest] = path;
  const inner = Object.hasOwn(tree, step) ? (tree[step] as Record<string, unknown>) : {};
  return { ...tree, [step]: rest.length === 0 ? value : put(inner, rest, value) };
}
