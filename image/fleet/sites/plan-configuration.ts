/** Merges the folders that apply to one site, and describes the changes. Pure. */

import { isDeepStrictEqual } from 'node:util';
import { formatLabels } from '../../../runtime/components/fleet/declaration.ts';
import type { Configuration } from '../../../runtime/components/fleet/format/orders.ts';
import { describeInvalidRules } from '../../../runtime/components/manifests/apply/generated/declarations.ts';
import { formatList } from '../../../runtime/components/manifests/read/parse/list-manifests.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { readRules } from '../../../runtime/components/manifests/trial/read-rules.ts';
import type { Settings } from '../../../runtime/config/cluster-settings.ts';
import { BuildError } from '../../base/build-error.ts';
import type { SiteEntry } from './fleet-directory.ts';

export type Content = Omit<Configuration, 'revision' | 'source'>;

/** Later folders override earlier ones. */
export function foldersOf({ name, labels }: Pick<SiteEntry, 'name' | 'labels'>): readonly string[] {
  return [
    'all',
    ...formatLabels(labels)
      .map((label) => `labels/${label.normalize()}`)
      .sort(),
    `sites/${name}`,
  ];
}

export function mergeSettings(layers: readonly Settings[]): Settings {
  const settings: Record<string, unknown> = {};
  for (const [key, value] of layers.flatMap((layer) => Object.entries(layer)))
    settings[key] = key.startsWith('addons.') ? { ...(settings[key] ?? {}), ...(value as object) } : value;
  return settings;
}

export function planConfiguration(
  site: SiteEntry,
  settings: Settings,
  manifests: readonly ParsedManifest[],
  readers: string[],
): Content {
  const objects = manifests.map(({ object }) => object);
  const fault = readRules(objects).fault ?? describeInvalidRules(objects);
  if (fault !== null) throw new BuildError('recipe', fault);
  return { labels: site.labels, readers, settings, manifests: formatList(objects) };
}

/** Names each added (+), changed (~) and removed (-) part, without its value. */
export function describeChanges(before: Content | null, after: Content): readonly string[] {
  const [old, next] = [
    partsOf(before ?? { ...after, settings: {}, images: [], manifests: formatList([]) }),
    partsOf(after),
  ];
  return [...new Map([...old, ...next]).keys()]
    .filter((name) => !isDeepStrictEqual(old.get(name), next.get(name)))
    .map((name) => `${old.has(name) ? (next.has(name) ? '~' : '-') : '+'} ${name}`);
}

/** Whether settings, images or manifests differ. */
export function changesRelease(before: Content, after: Content): boolean {
  const { labels, readers } = after;
  return describeChanges({ ...before, labels, readers }, after).length > 0;
}

export function objectsOf({ manifests }: Content): readonly Manifest[] {
  return JSON.parse(manifests).items;
}

function partsOf(content: Content): ReadonlyMap<string, unknown> {
  const { labels, readers, settings } = content;
  const nameOf = ({ kind, metadata: { namespace, name } }: Manifest) =>
    `${kind} ${namespace ? `${namespace}/` : ''}${name}`;
  return new Map<string, unknown>([
    ...Object.entries({ labels, readers, ...settings }),
    ...(content.images ?? []).map((image) => [`image ${image.name}`, image] as const),
    ...Map.groupBy(objectsOf(content), nameOf),
  ]);
}
