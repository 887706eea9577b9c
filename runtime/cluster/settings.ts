/**
 * The cluster's own settings in the datastore. Each part has one key. Each change compares the revision
 * of this key, so that two changes cannot overwrite each other. `config/cluster-settings.ts` lists the
 * settings and applies them on a node. Runs on the leader.
 */

import type { ValidParams } from '../admin/methods.ts';
import type { SettingsAnswer } from '../admin/protocol.ts';
import { explainEndedKubernetes } from '../base/kubernetes-version.ts';
import { addonsSchema } from '../config/addons/schema.ts';
import {
  addonOfKey,
  encodeSettings,
  explainUnknown,
  findIssue,
  joinParts,
  maxPartCharacters,
  parseSettings,
  partOf,
  type Settings,
  settableFields,
  treeOf,
} from '../config/cluster-settings.ts';
import { partialConfigSchema } from '../config/schema.ts';
import type { StateView } from '../datastore/state-machine/reading.ts';
import { RpcError } from '../peers/rpc.ts';
import type { MemberContext } from './member-context.ts';
import { ownPrefix } from './own-records.ts';
import {
  type FurtherParts,
  furtherParts,
  type SharedPart,
  settingsDigest,
  sharedParts,
} from './settings-keeper.ts';

const text = new TextEncoder();
export const settingsKeyOf = (part: SharedPart): Uint8Array => text.encode(`${ownPrefix}${part}`);
const maxAttempts = 5;

/**
 * Returns the stored text, which is passed on unchanged: a newer version may have written settings that this
 * version does not know.
 */
export function readSettings(
  view: StateView,
  part: SharedPart = 'settings',
): { readonly text: string; readonly revision: number } {
  const stored = view.get(settingsKeyOf(part));
  const read = stored === null ? '{}' : Buffer.from(stored.value).toString('utf8');
  return { text: read, revision: stored?.modifyRevision ?? 0 };
}

/** Carries out the action and returns the settings afterwards. Throws `RpcError` or `StoreError`. */
export async function serveSettings(
  context: MemberContext,
  params: ValidParams<'settings'>,
): Promise<SettingsAnswer> {
  // Other nodes may be behind, or hold no data at all.
  if (context.replica.status().role !== 'leader')
    throw new RpcError('notLeader', 'This node does not lead: try again.');
  if (params.action === 'set' && params.key === 'api.version')
    await change(context, { ...params, value: releaseToSet(params.value) });
  else if (params.action !== 'list') await change(context, params);
  const view = context.replica.machine.view;
  hearOwnSettings(context);
  if (params.action !== 'list') await context.settings.saved;
  return describe(joinParts((part) => readSettings(view, part).text));
}

/** Returns a known release as text. Throws `RpcError` if Trivet no longer serves it. */
function releaseToSet<Value>(value: Value): Value | string {
  const release = partialConfigSchema.safeParse(treeOf('api.version', value)).data?.api?.version;
  const ended = explainEndedKubernetes(release);
  if (ended !== null) throw new RpcError('invalid', ended);
  return release ?? value;
}

/** Applies the stored settings on the leader itself. */
export function hearOwnSettings({ settings, replica }: MemberContext): void {
  for (const part of sharedParts) settings.hear(readSettings(replica.machine.view, part).text, part);
}

/**
 * Returns the further parts for the answer to a report, except those that the member has already. They are
 * too long to be sent every second.
 * @param known the digests in the report. An outdated member gets only the parts that it names.
 */
export function partsFor(view: StateView, known: FurtherParts): FurtherParts {
  return Object.fromEntries(
    furtherParts.flatMap((part) => {
      const { text } = readSettings(view, part);
      return known[part] === undefined || known[part] === settingsDigest(text) ? [] : [[part, text]];
    }),
  );
}

async function change(
  context: MemberContext,
  params: Exclude<ValidParams<'settings'>, { action: 'list' }>,
): Promise<void> {
  const part = partOf(params.key);
  const settingsKey = settingsKeyOf(part);
  for (let attempts = 0; attempts < maxAttempts; attempts += 1) {
    const { text: before, revision } = readSettings(context.replica.machine.view, part);
    const after = encodeSettings(changed(parseSettings(before, part) ?? {}, params));
    if (after.length > maxPartCharacters[part])
      throw new RpcError(
        'invalid',
        `${params.key} is too long: all ${part === 'access' ? 'settings for access' : part} together can have ${maxPartCharacters[part]} characters.`,
      );
    const { succeeded } = await context.store.transact({
      compare: [{ target: 'modifyRevision', key: settingsKey, is: revision }],
      success: [{ operation: 'put', key: settingsKey, value: text.encode(after) }],
    });
    if (succeeded) {
      context.log.warn({ setting: params.key }, 'a setting of the cluster was changed');
      return;
    }
  }
  throw new RpcError('busy', 'Someone else is changing the settings: nothing was done, try again.');
}

/**
 * Returns the changed settings. Throws `RpcError` if the key is unknown or not set, or the value is invalid.
 */
function changed(settings: Settings, params: Exclude<ValidParams<'settings'>, { action: 'list' }>): Settings {
  if (params.action === 'unset') {
    if (!Object.hasOwn(settings, params.key))
      throw new RpcError(
        'notSet',
        `${params.key} is not set in the cluster: trivet config settings lists the keys that are set.`,
      );
    const { [params.key]: _, ...left } = settings;
    return left;
  }
  if (params.action === 'merge') return { ...settings, [params.key]: merged(settings[params.key], params) };
  const unknown = explainUnknown(params.key);
  if (unknown !== null) throw new RpcError('invalid', `${unknown}. Nothing was changed.`);
  const issue = findIssue(params.key, params.value);
  if (issue !== undefined)
    throw new RpcError('invalid', `${params.key}: ${issue.message}. Nothing was changed.`);
  return { ...settings, [params.key]: params.value };
}

/** Returns the settings of an addon after a change. Null removes a setting. Throws `RpcError`. */
function merged(
  stored: unknown,
  { key, value }: Extract<ValidParams<'settings'>, { action: 'merge' }>,
): Settings {
  const addon = addonOfKey(key);
  if (addon === null)
    throw new RpcError(
      'invalid',
      `The leader’s version has no ${key}: update the machines. Nothing was changed.`,
    );
  const given = Object.fromEntries(Object.entries(value).filter(([, each]) => each !== null));
  const { data, error } = addonsSchema.safeParse({ [addon]: given });
  const issue = error?.issues[0];
  if (issue) throw new RpcError('invalid', `${issue.path.join('.')}: ${issue.message}. Nothing was changed.`);
  return Object.fromEntries([
    ...Object.entries(stored ?? {}).filter(([name]) => !Object.hasOwn(value, name)),
    ...Object.entries(data?.[addon] ?? {}).filter(([name]) => Object.hasOwn(given, name)),
  ]);
}

function describe(settings: Settings): SettingsAnswer {
  return {
    settings: Object.entries(settings).map(([each, value]) => ({
      key: each,
      value,
      takes: Object.hasOwn(settableFields, each) ? settableFields[each]! : addonOfKey(each) && 'now',
    })),
  };
}
