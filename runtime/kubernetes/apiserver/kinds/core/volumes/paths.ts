/** Checks paths from clients, which must not lead out of their directory. (pkg/apis/core/validation) Pure. */
import type { FieldError } from '../../../../api/status.ts';
import { invalidValue } from '../../field-errors.ts';
import { when } from '../../meta/field-checks.ts';

export function hasBacksteps(path: string): boolean {
  return path.split('/').includes('..');
}

/** Whether Go's `path.Clean` would turn the path into `/`. */
export function isRoot(path: string): boolean {
  const kept: string[] = [];
  for (const part of path.split('/')) {
    if (part === '..') kept.pop();
    else if (part !== '' && part !== '.') kept.push(part);
  }
  return path.startsWith('/') && kept.length === 0;
}

export function checkNoBacksteps(path: string | undefined, field: string): readonly FieldError[] {
  return when(hasBacksteps(path ?? ''), invalidValue(field, path, "must not contain '..'"));
}

export function checkDescendingPath(path: string | undefined, field: string): readonly FieldError[] {
  const isAbsolute = (path ?? '').startsWith('/');
  return [
    ...when(isAbsolute, invalidValue(field, path, 'must be a relative path')),
    ...checkNoBacksteps(path, field),
  ];
}

/** Names that begin with two dots are reserved for the kubelet. */
export function checkLocalPath(path: string | undefined, field: string): readonly FieldError[] {
  const isReserved = (path ?? '').startsWith('..') && !(path ?? '').startsWith('../');
  return [
    ...checkDescendingPath(path, field),
    // A path that begins with `../` already has an error from the check above.
    ...when(isReserved, invalidValue(field, path, "must not start with '..'")),
  ];
}
