/**
 * One list installs new sites and upgrades old ones, but a chart can render other objects for an upgrade. The
 * list has the form for the installation, and annotations describe the difference. Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import { objectAt } from '../../../kubernetes/api/objects/read-path.ts';
import { parseJson } from '../../../kubernetes/api/schemas/json-text.ts';
import type { JsonValue } from '../../../kubernetes/api/schemas/protobuf/json-value.ts';
import { applyMergePatch } from '../../../kubernetes/apiserver/patch/merge-patch.ts';
import type { HelmProgress } from '../apply/inventory.ts';
import { annotationOf } from './annotations.ts';
import { withAnnotation } from './edit-object.ts';

/** `install` or `upgrade`. */
export const onlyAnnotation = 'trivet/only-at';
/** A JSON merge patch. */
export const upgradeAnnotation = 'trivet/at-upgrade';

export type Action = HelmProgress['action'];

/** The keeper recognizes an applied manifest by its identity. */
const known = { install: new WeakMap<object, unknown>(), upgrade: new WeakMap<object, unknown>() };

export function hasForms(object: object): boolean {
  return annotationOf(object, onlyAnnotation) !== '' || annotationOf(object, upgradeAnnotation) !== '';
}

/** Returns null if the chart lacks the object at this action. */
export function formOf<Value extends object>(object: Value, action: Action): Value | null {
  if (!['', action].includes(annotationOf(object, onlyAnnotation))) return null;
  const patch = annotationOf(object, upgradeAnnotation);
  if (patch === '') return object;
  if (!known[action].has(object)) {
    const plain = withAnnotation(object, upgradeAnnotation, undefined) as JsonValue;
    known[action].set(object, action === 'install' ? plain : applyMergePatch(plain, parseJson(patch)));
  }
  return known[action].get(object) as Value;
}

/** Only an upgrade meets objects that exist. */
export function asUpgrade<Value extends object>(objects: readonly Value[]): readonly Value[] {
  return objects.flatMap((object) => formOf(object, 'upgrade') ?? []);
}

export function formsOf<Value extends object>(object: Value): readonly Value[] {
  return [...new Set([formOf(object, 'install'), formOf(object, 'upgrade')])].filter((form) => form !== null);
}

/** A chart's object can have another form for upgrades, which would undo a change of only the first form. */
export function inAllForms<Value extends object>(object: Value, change: (form: Value) => Value): Value {
  if (annotationOf(object, upgradeAnnotation) === '') return change(object);
  const [first, later] = [change(formOf(object, 'install')!), change(formOf(object, 'upgrade')!)];
  return withAnnotation(first, upgradeAnnotation, JSON.stringify(mergePatch(first, later)));
}

/** Returns the JSON merge patch that turns one value into the other. */
export function mergePatch(from: unknown, to: unknown): unknown {
  const [before, after] = [objectAt(from), objectAt(to)];
  if (before !== from || after !== to) return to ?? null;
  const changed = Object.keys({ ...before, ...after }).filter(
    (key) => !isDeepStrictEqual(before[key], after[key]),
  );
  return Object.fromEntries(changed.map((key) => [key, mergePatch(before[key], after[key])]));
}
