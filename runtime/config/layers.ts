/**
 * Merges the sources of configuration from the lowest priority to the highest, and checks the result after
 * each one. If a source is invalid or missing, its last valid content is used. Pure; `load.ts` reads the
 * files.
 */
import type * as z from 'zod';
import { expandNames } from './addons/schema.ts';
import { parseCheckedYaml } from './checked-yaml.ts';
import { overlaySettings, type Settings, validateSettings } from './cluster-settings.ts';
import { type Tags, tagNames } from './collect/tags.ts';
import { findConflicts } from './conflicts.ts';
import { hasOnlyComments } from './read-yaml.ts';
import { type Config, configSchema, memberClusterSchema } from './schema.ts';
import { withdrawalMark } from './without-secrets.ts';
import { type FieldPath, valueAt, YamlFaultsError } from './yaml-faults.ts';

/** The `cluster` section is optional: a machine without it waits until another source names its cluster. */
const openSchema = configSchema.partial({ cluster: true });
/** The schema for a member. The `cluster` section is optional here too, and it needs no secret. */
const openMemberSchema = configSchema.extend({ cluster: memberClusterSchema }).partial({ cluster: true });
export type OpenConfig = z.infer<typeof openSchema>;

/** From the lowest priority to the highest. */
export type SourceName =
  'image' | 'tags' | 'machine' | 'bootPartition' | 'platform' | 'credential' | 'join' | 'cluster';

/** The result of reading a source. */
export type Sight =
  | { readonly kind: 'text'; readonly text: string }
  /** The source was read and has no configuration. Its earlier content is no longer used. */
  | {
      readonly kind: 'nothing';
      readonly note: string;
      /**
       * True if the source has content that is not a configuration for Trivet. The machine's owner may
       * wrongly expect Trivet to use this content.
       */
      readonly isOverlooked?: boolean | undefined;
    }
  /** The source is missing, and nothing says that it should exist. Its saved content is used. */
  | { readonly kind: 'away'; readonly note: string }
  /** The source cannot be read. Its saved content is used. */
  | { readonly kind: 'unreadable'; readonly problem: string };

export interface ObservedSource {
  readonly name: SourceName;
  /** The beginning of a sentence, such as "The configuration on the boot partition". */
  readonly title: string;
  /** The source's name in messages with a line number: a file, or "user data of EC2". */
  readonly place: string;
  readonly sight: Sight;
  /** Remarks about a source that is used, in full sentences. */
  readonly remarks?: readonly string[];
  /** The source's last valid content; null if there is none. */
  readonly kept: string | null;
}

/** The result for one source: whether it is used, and if not, why. */
export interface Layer extends Pick<ObservedSource, 'name' | 'title' | 'place'> {
  /** `now`: the present content is used. `kept`: the saved content is used. `nothing`: no content is used. */
  readonly serves: 'now' | 'kept' | 'nothing';
  readonly problem: string | null;
  /** Why the source is empty or missing, if that is not a problem. */
  readonly note: string | null;
  /** Full sentences about fields that are ignored or contradict each other, and about misnamed files. */
  readonly remarks: readonly string[];
  /**
   * The content to save for later starts. Null: delete the saved content. Undefined: leave the saved content
   * as it is.
   */
  readonly keep: string | null | undefined;
  /** The text had a secret, which was removed from it. */
  readonly isWithdrawn: boolean;
  /**
   * The fields that this source sets, without the ignored ones. Sources with a higher priority can override
   * them.
   */
  readonly own: Readonly<Record<string, unknown>>;
  lineOf(path: FieldPath): number;
}

export interface StackedConfig {
  /** `waiting`: no source names the machine's cluster yet. */
  readonly state: 'complete' | 'waiting';
  readonly config: OpenConfig;
  /** The configuration without the cluster's settings. */
  readonly base: OpenConfig;
  /** The cluster's settings; null if this machine knows none. */
  readonly settings: Settings | null;
  /** From the lowest priority to the highest. */
  readonly layers: readonly Layer[];
}

/** The merged result of the sources with a lower priority. */
interface Below {
  readonly schema: typeof openSchema;
  readonly config: OpenConfig;
  readonly written: Readonly<Record<string, unknown>>;
}

/** The merged result after one more source. */
interface Put extends Below, Pick<Layer, 'own' | 'lineOf' | 'isWithdrawn'> {
  /** Fields that this version does not know. */
  readonly ignored: readonly string[];
}

const noMap = 'a configuration is a map of fields, such as "cluster: { name: edge, secret: … }"';

export function isComplete(config: OpenConfig): config is Config {
  return config.cluster !== undefined;
}

/**
 * Reads the image's configuration, which has the lowest priority. Throws `YamlFaultsError` if it is invalid.
 */
export function readImageConfig(
  text: string,
  file: string,
  needsNoSecret: (config: OpenConfig) => boolean = () => false,
): StackedConfig & Below {
  // First read the text without requiring a secret, to learn the data directory. The files in that directory
  // show whether this machine needs a secret.
  const open = parseCheckedYaml(text, file, openMemberSchema, noMap, {}, 'ignored');
  const schema = needsNoSecret(open.value) ? openMemberSchema : openSchema;
  const { value, written, own, ignored, lineOf } = parseCheckedYaml(text, file, schema, noMap, {}, 'ignored');
  const source = { name: 'image', title: 'The configuration of the image', place: file } as const;
  const layer = describe(source, { serves: 'now', remarks: ignored.map(describeIgnored), own, lineOf });
  return { ...decide(value, [layer]), written, schema };
}

/** @param over from the lowest priority to the highest */
export function stackSources(image: StackedConfig & Below, over: readonly ObservedSource[]): StackedConfig {
  let below: Below = image;
  const layers = [...image.layers];
  for (const source of over) {
    const { put, layer } = putSource(below, source);
    if (put !== null) below = put;
    layers.push(layer);
  }
  return decide(below.config, layers);
}

function decide(config: OpenConfig, layers: readonly Layer[]): StackedConfig {
  const state = isComplete(config) ? 'complete' : 'waiting';
  return { state, config, base: config, settings: null, layers: withConflicts(config, layers) };
}

/** Reports each conflict at the source that sets the offending field. */
function withConflicts(config: OpenConfig, layers: readonly Layer[]): readonly Layer[] {
  const conflicts = findConflicts(config).map(({ path, message }) => {
    return { layer: layers.findLast(({ own }) => valueAt(own, path) !== undefined), path, message };
  });
  return layers.map((layer) => {
    const own = conflicts.filter((conflict) => conflict.layer === layer);
    const remarks = own.map(({ path, message }) => {
      return `${layer.place}, line ${layer.lineOf(path)}: ${path.join('.')}: ${message}.`;
    });
    return remarks.length === 0 ? layer : { ...layer, remarks: [...layer.remarks, ...remarks] };
  });
}

/**
 * Adds the values from the machine's cloud tags. These values override only the image, because every other
 * source is more specific. The tags' peers are used unless the tags name another cluster. The zone becomes
 * the failure domain.
 * @param note why tags saved at an earlier start are used; null if the tags are current
 */
export function withTags(stacked: StackedConfig, tags: Tags, note: string | null): StackedConfig {
  const { config } = stacked;
  const isOther = tags.cluster !== null && isComplete(config) && config.cluster.name !== tags.cluster;
  const own = {
    ...(tags.peers.length > 0 && !isOther ? { discovery: { addresses: tags.peers } } : {}),
    // Set the failure domain only if a source names the cluster: a `cluster` section without a name would be
    // invalid.
    ...(tags.zone !== null && isComplete(config) ? { cluster: { failureDomain: tags.zone } } : {}),
  };
  const other = `the tag ${tagNames.cluster} names the cluster "${tags.cluster}", but the configuration names another one: the peers in ${tagNames.peers} are not used`;
  const problems = [...tags.problems, ...(isOther ? [other] : [])];
  const title = 'The configuration from the tags of this machine';
  const layer = describe(
    { name: 'tags', title, place: tags.place },
    { serves: note === null ? 'now' : 'kept', note, own, lineOf: () => 0, problem: joined(problems) },
  );
  const [image, ...over] = stacked.layers;
  const isSaid = (section: string, field: string): boolean =>
    over.some((each) => Object.hasOwn((each.own[section] ?? {}) as object, field));
  const addresses = isSaid('discovery', 'addresses') ? undefined : own.discovery?.addresses;
  const failureDomain = isSaid('cluster', 'failureDomain') ? undefined : own.cluster?.failureDomain;
  const told: OpenConfig = {
    ...config,
    ...(addresses === undefined ? {} : { discovery: { ...config.discovery, addresses } }),
    ...(failureDomain === undefined || config.cluster === undefined
      ? {}
      : { cluster: { ...config.cluster, failureDomain } }),
  };
  return { ...stacked, config: told, base: told, layers: [image!, layer, ...over] };
}

/**
 * Removes a secret that belongs to another cluster. Once a member's own secret has been removed from its
 * file, the secret of a lower-priority source would take effect, for example the secret of a published
 * recipe. The member must not use that secret.
 */
export function withoutForeignSecret(stacked: StackedConfig): StackedConfig {
  const { base, layers } = stacked;
  const last = layers.findLast(
    (layer) =>
      layer.isWithdrawn ||
      ['name', 'secret', 'token'].some((field) => valueAt(layer.own, ['cluster', field]) !== undefined),
  );
  const hasOwn = ['secret', 'token'].some((field) => valueAt(last?.own, ['cluster', field]) !== undefined);
  if (base.cluster === undefined || last === undefined || hasOwn) return stacked;
  const { secret: _secret, token: _token, ...cluster } = base.cluster;
  const config = { ...base, cluster };
  return { ...stacked, config, base: config };
}

/** Replaces the cluster's settings, which override all sources. Null removes them. */
export function withSettings(stacked: StackedConfig, settings: Settings | null): StackedConfig {
  const { base } = stacked;
  const layers = stacked.layers.filter(({ name }) => name !== 'cluster');
  if (settings === null || !isComplete(base)) return { ...stacked, config: base, settings: null, layers };
  const { tree, problems } = validateSettings(settings);
  const title = "The configuration from the cluster's settings";
  // The layer has nothing to keep, because `settings-keeper.ts` saves the settings.
  const layer = describe(
    { name: 'cluster', title, place: 'the cluster (trivet config settings)' },
    { serves: 'now', own: tree, lineOf: () => 0, problem: joined(problems) },
  );
  return { ...stacked, config: overlaySettings(base, settings), settings, layers: [...layers, layer] };
}

function joined(problems: readonly string[]): string | null {
  return problems.length === 0 ? null : problems.join('; ');
}

function putSource(below: Below, source: ObservedSource): { put: Put | null; layer: Layer } {
  const { sight } = source;
  if (sight.kind === 'nothing') {
    const remarks = sight.isOverlooked === true ? [`The ${source.place} ${sight.note}.`] : [];
    return withoutText(source, { note: sight.note, keep: null, remarks });
  }
  if (sight.kind === 'away') return putKept(below, source, { note: sight.note });
  if (sight.kind === 'unreadable') return putKept(below, source, { problem: sight.problem });
  const { put, fault } = tryPut(below, sight.text, source.place);
  if (put === null) return putKept(below, source, { problem: fault });
  const { own, lineOf, isWithdrawn } = put;
  const remarks = put.ignored.map(describeIgnored);
  const keep = sight.text;
  return { put, layer: describe(source, { serves: 'now', keep, own, lineOf, isWithdrawn, remarks }) };
}

function putKept(below: Below, source: ObservedSource, why: Partial<Layer>): ReturnType<typeof putSource> {
  if (source.kept === null) return withoutText(source, why);
  const { put, fault } = tryPut(below, source.kept, `${source.place}, as last read`);
  // The saved text was valid when it was saved. With other sources or a newer version, it can be invalid now.
  if (put === null) return withoutText(source, { ...why, problem: why.problem ?? fault });
  const { own, lineOf, isWithdrawn } = put;
  return { put, layer: describe(source, { ...why, serves: 'kept', own, lineOf, isWithdrawn }) };
}

function withoutText(source: ObservedSource, why: Partial<Layer>): ReturnType<typeof putSource> {
  return { put: null, layer: describe(source, why) };
}

function describe(source: Omit<ObservedSource, 'sight' | 'kept'>, more: Partial<Layer>): Layer {
  const { name, title, place, remarks = [] } = source;
  const nothing = { serves: 'nothing', problem: null, note: null, keep: undefined, own: {} } as const;
  return {
    name,
    title,
    place,
    ...nothing,
    isWithdrawn: false,
    lineOf: () => 1,
    ...more,
    remarks: [...remarks, ...(more.remarks ?? [])],
  };
}

/** @param field a sentence about a field that this version does not know */
export function describeIgnored(field: string): string {
  return `${field}${field.endsWith('?') ? '' : '.'} It is ignored, and the rest is used.`;
}

function tryPut(
  below: Below,
  text: string,
  place: string,
): { put: Put; fault: null } | { put: null; fault: string } {
  const isWithdrawn = text.includes(withdrawalMark);
  if (hasOnlyComments(text))
    return { put: { ...below, own: {}, ignored: [], isWithdrawn, lineOf: () => 1 }, fault: null };
  try {
    const { schema } = below;
    // Only maps are merged, so a source that adds an addon would replace a list of names.
    const earlier = { ...below.written, addons: expandNames(below.written.addons) };
    const parsed = parseCheckedYaml(text, place, schema, noMap, earlier, 'ignored');
    const { value: config, written, own, ignored, lineOf } = parsed;
    return { put: { schema, config, written, own, ignored, isWithdrawn, lineOf }, fault: null };
  } catch (error) {
    if (!(error instanceof YamlFaultsError)) throw error;
    return { put: null, fault: error.message };
  }
}
