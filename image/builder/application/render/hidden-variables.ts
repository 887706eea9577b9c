/**
 * Values such as `extraEnv` often repeat a variable of the chart, and the last one counts. Helm 3 installs
 * such a container, but server-side apply refuses it, and users cannot edit the template. Pure.
 */
import { stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';

/** Leaves out each variable of a container that a later one replaces before anything refers to it. */
export function withoutHiddenVariables<T>(value: T, path: readonly string[] = []): T {
  if (typeof value !== 'object' || value === null) return value;
  if (!Array.isArray(value))
    return Object.fromEntries(
      Object.entries(value).map(([key, inner]) => [key, withoutHiddenVariables(inner, [...path, key])]),
    ) as T;
  const isEnvironment = path.at(-1) === 'env' && ['containers', 'initContainers'].includes(path.at(-2) ?? '');
  return (
    isEnvironment ? value.filter(hasEffect) : value.map((item) => withoutHiddenVariables(item, path))
  ) as T;
}

function hasEffect(variable: unknown, index: number, all: readonly unknown[]): boolean {
  const name = stringAt(variable, 'name');
  const later = all.slice(index + 1);
  const next = later.findIndex((other) => stringAt(other, 'name') === name);
  return (
    next < 0 || later.slice(0, next + 1).some((other) => stringAt(other, 'value').includes(`$(${name})`))
  );
}
