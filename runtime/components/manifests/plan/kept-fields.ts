/** Leaves to the site what a person or a program has filled in. The builder uses this file too. Pure. */

import { isListManager } from '../../../kubernetes/api/list-managers.ts';
import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import {
  isSet,
  listAt,
  objectAt,
  stringAt,
  textEntriesAt,
} from '../../../kubernetes/api/objects/read-path.ts';
import type { Secret } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { annotationOf } from '../objects/annotations.ts';
import { type AnyObject, isSecret, type Path, withField, withoutStringData } from '../objects/edit-object.ts';

/** Lists fields such as `data.licence`, of which the manifest has only the first value. `*` is the object. */
export const keepAnnotation = 'trivet/keep';

const bundleFields = [
  'webhooks.*.clientConfig.caBundle',
  'spec.caBundle',
  'spec.conversion.webhook.clientConfig.caBundle',
];
/** Kubebuilder has written a line break, because old API servers refused an empty bundle. */
const emptyBundles: readonly unknown[] = ['', btoa('\n')];

interface Match {
  readonly path: Path;
  readonly wanted: unknown;
  readonly live: unknown;
}

export function keptFieldsOf(manifest: unknown): readonly string[] {
  const fields = annotationOf(manifest, keepAnnotation).match(/[^\s,]+/g) ?? [];
  return fields.map((field) => field.replace(/^stringData\b/, 'data'));
}

export function isCreatedOnce(manifest: unknown): boolean {
  return keptFieldsOf(manifest).includes('*');
}

export function keepsKey(secret: unknown, key: string): boolean {
  return keptFieldsOf(secret).some((field) => ['*', 'data', 'data.*', `data.${key}`].includes(field));
}

/** Returns the kept fields that the manifest does not set, and which are therefore misspelt or needless. */
export function unsetKeptFields(manifest: AnyObject): readonly string[] {
  return keptFieldsOf(manifest).filter(
    (field) => matchesOf(field, withoutStringData(manifest), null).length === 0,
  );
}

export function keepingFields(manifest: ApiObject, live: ApiObject): ApiObject {
  // The controller of aggregated roles writes their rules.
  if (manifest.kind === 'ClusterRole' && isSet(manifest, 'aggregationRule'))
    return withField(manifest, ['rules'], undefined);
  const plain = withoutStringData(manifest);
  const find = (field: string) => matchesOf(field, plain, live);
  const kept = [
    ...keptFieldsOf(manifest)
      .filter((field) => field !== '*')
      .flatMap(find),
    ...bundleFields.flatMap(find).filter(({ wanted }) => emptyBundles.includes(wanted)),
  ].filter((match) => (match.live ?? '') !== '');
  const changes = [...filledKeys(plain, live), ...kept];
  return changes.length === 0
    ? manifest
    : changes.reduce((body, one) => withField(body, one.path, one.live), plain);
}

/** An empty key of a Secret that somebody has filled is not sent. So it stays theirs. */
function filledKeys(manifest: ApiObject, live: ObjectLike<Secret>): readonly Match[] {
  return textEntriesAt(isSecret(manifest) ? manifest : null, 'data')
    .filter(([key, text]) => text === '' && live.data?.[key])
    .map(([key]) => ({ path: ['data', key], wanted: '', live: undefined }))
    .filter(({ path }) => managersOf(live, path).some((manager) => !isListManager(manager)));
}

/** Returns who has set a field outside of lists. An apply can set a Secret's key through `stringData`. */
export function managersOf(live: unknown, [first = '', ...rest]: Path): readonly string[] {
  const has = (entry: unknown, top: string) =>
    isSet(entry, 'fieldsV1', ...[top, ...rest].map((step) => `f:${step}`));
  return listAt(live, 'metadata', 'managedFields')
    .filter((entry) => has(entry, first) || (first === 'data' && has(entry, 'stringData')))
    .map((entry) => stringAt(entry, 'manager'));
}

/** Keys may contain dots. An item of a list is chosen by `*`, its index or its name. */
function matchesOf(field: string, wanted: unknown, live: unknown, path: Path = []): readonly Match[] {
  if (field === '') return [{ path, wanted, live }];
  if (typeof wanted !== 'object' || wanted === null) return [];
  return Object.entries(wanted).flatMap(([key, inner]) => {
    const name = Array.isArray(wanted) ? stringAt(inner, 'name') : '';
    const step = ['*', key, name].find((one) => one && `${field}.`.startsWith(`${one}.`));
    if (step === undefined) return [];
    const other = Array.isArray(live)
      ? live.find((item, index) => (name ? stringAt(item, 'name') === name : String(index) === key))
      : objectAt(live)[key];
    return matchesOf(field.slice(step.length + 1), inner, other, [...path, key]);
  });
}
