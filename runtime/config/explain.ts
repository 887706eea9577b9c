/** Describes the configuration in force: every value with its source. Pure. */
import type { Layer, StackedConfig } from './layers.ts';
import { secretFields } from './schema.ts';
import type { FieldPath } from './yaml-faults.ts';

/** The answer to `config.show` of the administration protocol. It contains no secrets. */
export interface ConfigReport {
  readonly state: StackedConfig['state'];
  /** Whether the sources have new values that the agent will use only after its next start. */
  readonly changed: boolean;
  /** In the order of the schema. */
  readonly values: readonly ExplainedValue[];
  /** The source with the lowest priority comes first. */
  readonly sources: readonly ExplainedSource[];
}

export interface ExplainedValue {
  readonly path: readonly string[];
  readonly value: unknown;
  /** Null if the value is the default. */
  readonly origin: Origin | null;
  /** The overridden values. The value of the source with the highest priority comes first. */
  readonly overridden: readonly (Origin & { readonly value: unknown })[];
}

export interface Origin {
  readonly source: Layer['name'];
  readonly place: string;
  /** 0 if the source is not a text. */
  readonly line: number;
}

export interface ExplainedSource
  extends Pick<Layer, 'name' | 'title' | 'place' | 'serves' | 'problem' | 'note'> {
  /** Full sentences about the source. */
  readonly remarks?: readonly string[];
}

/**
 * Sources whose values are checked one by one, so that the valid ones are used even if others are invalid.
 */
export const inParts: readonly Layer['name'][] = ['tags', 'cluster'];

const changedWarning =
  'The configuration has changed since the agent started; the agent uses the new one from its next start on (trivet config --explain).';

/** Lists all values in force, and the state of each source. */
export function explainConfig({ state, config, layers }: StackedConfig): ConfigReport {
  return {
    state,
    changed: false,
    values: leavesOf(config, []).map(([path, value]) => explainValue(path, value, layers)),
    sources: layers.map(({ name, title, place, serves, problem, note, remarks }) => {
      return { name, title, place, serves, problem, note, remarks };
    }),
  };
}

/**
 * Returns full sentences about sources that are invalid, partly ignored or changed, for the log and for
 * `status`.
 */
export function configWarnings({
  changed,
  sources,
}: Pick<ConfigReport, 'changed' | 'sources'>): readonly string[] {
  const broken = sources
    .filter(({ problem }) => problem !== null)
    .map(({ name, title, serves, problem }) => {
      if (inParts.includes(name)) return `${title} is only used in part: ${problem}`;
      const instead = serves === 'kept' ? ', so its last valid version stays in force' : '';
      return `${title} cannot be used${instead}: ${problem}`;
    });
  const remarks = sources.flatMap((source) => source.remarks ?? []);
  return [...broken, ...remarks, ...(changed ? [changedWarning] : [])];
}

function explainValue(path: readonly string[], value: unknown, layers: readonly Layer[]): ExplainedValue {
  const said = layers
    .filter(({ serves }) => serves !== 'nothing')
    .map((layer) => ({ layer, value: valueAt(layer.own, path) }))
    .filter((entry) => entry.value !== undefined)
    .map((entry) => ({ ...originOf(entry.layer, path), value: masked(path, entry.value) }))
    .reverse();
  const [top, ...overridden] = said;
  const origin = top === undefined ? null : { source: top.source, place: top.place, line: top.line };
  return { path, value: masked(path, value), origin, overridden };
}

function originOf(layer: Layer, path: FieldPath): Origin {
  const place = layer.serves === 'kept' ? `${layer.place}, as last read` : layer.place;
  return { source: layer.name, place, line: layer.lineOf(path) };
}

/** A list is one value, because a source always replaces the whole list. */
function leavesOf(value: unknown, path: readonly string[]): (readonly [readonly string[], unknown])[] {
  if (value === undefined) return [];
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [[path, value]];
  return Object.entries(value).flatMap(([key, inner]) => leavesOf(inner, [...path, key]));
}

function valueAt(root: unknown, path: readonly string[]): unknown {
  let value = root;
  for (const step of path) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, step)) return undefined;
    value = (value as Record<string, unknown>)[step];
  }
  return value;
}

function masked(path: readonly string[], value: unknown): unknown {
  if (!secretFields.includes(path.join('.'))) return value;
  return `(secret, ${String(value).length} characters)`;
}
