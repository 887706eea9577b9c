/**
 * Makes manifests name images by their content. So changed content is a new release with a trial and a way
 * back, and no machine runs a Job with an older image of the same tag. Recipes and fleets use it. Pure.
 */

import { annotationOf, eventsOf } from '../../../runtime/components/manifests/objects/annotations.ts';
import { withoutStringData } from '../../../runtime/components/manifests/objects/edit-object.ts';
import { inAllForms } from '../../../runtime/components/manifests/objects/forms.ts';
import { repeatAnnotation } from '../../../runtime/components/manifests/plan/job-runs.ts';
import { withChecksums } from '../../../runtime/components/manifests/read/defaults/restart-on-change.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { booleanAt, stringAt, textEntriesAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import {
  completeName,
  isReference,
  parseReference,
} from '../../../runtime/kubernetes/node/registries/reference.ts';

/** By the complete name of an image: a tag that replaces its tag, or a digest that follows it. */
export type Pins = ReadonlyMap<string, { readonly tag: string } | { readonly digest: string }>;

export interface Pinned {
  readonly manifests: readonly ParsedManifest[];
  /** The complete names that were replaced somewhere. */
  readonly used: ReadonlySet<string>;
  /** The objects that keep the plain name of an image. */
  readonly unpinned: readonly { readonly name: string; readonly manifest: ParsedManifest }[];
}

/** A word of a command line, or of a file with settings. */
const wordPattern = /[^\s"',=[\]{}\\]+/g;

export function pinImages(all: readonly ParsedManifest[], pins: Pins): Pinned {
  const used = new Set<string>();
  const unpinned: Pinned['unpinned'][number][] = [];
  if (pins.size === 0) return { manifests: all, used, unpinned };
  const manifests = all.map((manifest) => {
    const { object } = manifest;
    const keep = (name: string): void => void unpinned.push({ name, manifest });
    const pin: Pin = (written, place) => {
      const name = nameOf(written);
      const found = pins.get(name);
      if (found === undefined) return written;
      if (!mayChange(object, place) || (place === 'parts' && 'digest' in found)) {
        keep(name);
        return written;
      }
      used.add(name);
      return 'digest' in found
        ? `${written}@${found.digest}`
        : `${written.replace(/:[^:/]*$/, '')}:${found.tag}`;
    };
    if (object.kind === 'CustomResourceDefinition') return manifest;
    if (object.kind !== 'Secret')
      return { ...manifest, object: inAllForms(object, (form) => rewrite(form, [], pin)) };
    for (const [, text] of textEntriesAt(withoutStringData(object), 'data'))
      rewriteText(Buffer.from(text, 'base64').toString(), pin);
    return manifest;
  });
  // A ConfigMap may have changed.
  return { manifests: withChecksums(manifests, { warn: () => {}, fault: () => {} }), used, unpinned };
}

/** `field` is a field for images, `text` any other text, and `parts` has a repository and a tag. */
type Place = 'field' | 'text' | 'parts';
type Pin = (written: string, place: Place) => string;

/** Returns '' for a name that has a digest already. */
function nameOf(written: string): string {
  return isReference(written) && parseReference(written).digest === null ? completeName(written) : '';
}

/** A Job that runs only when its manifest changes would run again for each new build of its image. */
function mayChange(object: Manifest, place: Place): boolean {
  const repeats = annotationOf(object, repeatAnnotation);
  if (object.kind === 'Job')
    return eventsOf(object).length > 0 || !['false', 'if-spec-changes'].includes(repeats);
  if (object.kind === 'Pod') return place === 'field' || eventsOf(object).length > 0;
  return object.kind !== 'Secret' && booleanAt(object, 'immutable') !== true;
}

function rewrite<Value>(value: Value, path: readonly string[], pin: Pin): Value {
  const isField = /(^|\.)(image|imageName|image\.reference)$/.test(path.slice(-2).join('.'));
  if (['labels', 'matchLabels', 'selector', 'nodeSelector'].includes(path.at(-1) ?? '')) return value;
  if (typeof value === 'string') return (isField ? pin(value, 'field') : rewriteText(value, pin)) as Value;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value))
    return value.map((one, index) => rewrite(one, [...path, `${index}`], pin)) as Value;
  const fields = Object.entries(value).map(([key, one]) => [key, rewrite(one, [...path, key], pin)]);
  const [registry, repository, tag] = ['registry', 'repository', 'tag'].map((key) => stringAt(value, key));
  if (repository && tag) {
    const pinned = pin(`${registry ? `${registry}/` : ''}${repository}:${tag}`, 'parts');
    if (!pinned.endsWith(`:${tag}`)) fields.push(['tag', parseReference(pinned).tag]);
  }
  return Object.fromEntries(fields);
}

/** A word without a tag stays, because `redis` in a variable is more likely a host. */
function rewriteText(text: string, pin: Pin): string {
  return text.replace(wordPattern, (word) =>
    word.length < 300 && /:[\w.-]+$/.test(word) ? pin(word, 'text') : word,
  );
}
