/**
 * Describes the differences between an old and a new value, for the error about a change that is not allowed.
 * The text does not imitate kube-apiserver, whose text differs from run to run. Pure.
 */
import { stringifyJson } from '../../../api/schemas/json-text.ts';
import { isObject, isSameJson, type JsonValue } from '../../../api/schemas/protobuf/json-value.ts';

/** A longer description is cut after this many lines. */
const maxLines = 20;
const maxValueLength = 500;

/**
 * Returns one line for each removed value (`-`) and each added value (`+`). A line shows the path and the
 * value. A replaced value has both lines.
 */
export function describeChanges(old: unknown, next: unknown): string {
  const lines = changesOf(old as JsonValue | undefined, next as JsonValue | undefined, '');
  const more = lines.length > maxLines ? ['  ...'] : [];
  return [...lines.slice(0, maxLines), ...more].map((line) => `${line}\n`).join('');
}

function changesOf(old: JsonValue | undefined, next: JsonValue | undefined, path: string): readonly string[] {
  if (isSameJson(old ?? null, next ?? null)) return [];
  if (isObject(old) && isObject(next)) {
    const names = new Set([...Object.keys(old), ...Object.keys(next)]);
    return [...names]
      .sort()
      .flatMap((name) =>
        changesOf(ownOf(old, name), ownOf(next, name), path === '' ? name : `${path}.${name}`),
      );
  }
  if (Array.isArray(old) && Array.isArray(next) && old.length === next.length) {
    return old.flatMap((item, index) => changesOf(item, next[index], `${path}[${index}]`));
  }
  return [...line('-', path, old), ...line('+', path, next)];
}

function ownOf(object: Readonly<Record<string, JsonValue | undefined>>, name: string): JsonValue | undefined {
  return Object.hasOwn(object, name) ? object[name] : undefined;
}

function line(sign: string, path: string, value: JsonValue | undefined): readonly string[] {
  return value === undefined ? [] : [`${sign} \t${path}: ${stringifyJson(value).slice(0, maxValueLength)}`];
}
