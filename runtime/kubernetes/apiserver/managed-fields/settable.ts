/**
 * Finds the fields that a write can set: all except some paths, or only some paths.
 * (rest.ResetFieldsStrategy) Pure.
 */
import { fieldElement } from './element.ts';
import { anyElement, differenceWithBelow, type FieldSet, intersectionWithBelow, setOf } from './field-set.ts';
import type { Settable } from './ownership.ts';

/** @param paths the fields that cannot be set, such as `metadata.labels`, with everything below them */
export function settableWithout(paths: readonly string[]): Settable {
  const kept = fieldsAt(paths);
  return (fields) => differenceWithBelow(fields, kept);
}

/**
 * @param paths the only fields that can be set, such as `spec.ephemeralContainers`, with everything below
 * them. `*` stands for every item of a list
 */
export function settableOnly(paths: readonly string[]): Settable {
  const own = fieldsAt(paths);
  return (fields) => intersectionWithBelow(fields, own);
}

function fieldsAt(paths: readonly string[]): FieldSet {
  return setOf(
    paths.map((path) => path.split('.').map((name) => (name === '*' ? anyElement : fieldElement(name)))),
  );
}
