/**
 * Checks the replica counts in a status. No count may be negative. Partial counts, such as `readyReplicas`,
 * must not be greater than `replicas`.
 * (pkg/apis/apps/validation/validation.go) Pure.
 */
import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import { checkAllNotNegative, when } from '../meta/field-checks.ts';

type Counts<T> = keyof T & string;

/** @param within counts that must not be greater than `replicas` */
export function checkReplicaStatus<T extends object>(
  status: T | null | undefined,
  counts: readonly Counts<T>[],
  within: readonly Counts<T>[],
): FieldError[] {
  const tooMany = within.filter((name) => countOf(status, name) > countOf(status, 'replicas'));
  return [
    ...checkAllNotNegative(status, 'status', ...counts),
    ...tooMany.map((name) =>
      invalidValue(`status.${name}`, status?.[name], 'cannot be greater than status.replicas'),
    ),
  ];
}

/** Checks that there are not more available replicas than ready ones. */
export function checkAvailable(
  status:
    | { readonly availableReplicas?: number | undefined; readonly readyReplicas?: number | undefined }
    | undefined,
  words: string,
): FieldError[] {
  const { availableReplicas = 0, readyReplicas = 0 } = status ?? {};
  return when(
    availableReplicas > readyReplicas,
    invalidValue('status.availableReplicas', availableReplicas, words),
  );
}

/**
 * Checks that the collision count does not decrease, because the count makes the names of new objects unique.
 */
export function checkCollisions(next: Collisions | undefined, old: Collisions | undefined): FieldError[] {
  const { collisionCount } = next ?? {};
  if ((old?.collisionCount ?? null) === null || (collisionCount ?? 0) >= (old?.collisionCount ?? 0))
    return [];
  return [invalidValue('status.collisionCount', collisionCount ?? 0, 'cannot be decremented')];
}

interface Collisions {
  readonly collisionCount?: number | undefined;
}

function countOf(status: object | null | undefined, name: string): number {
  return Number((status as Readonly<Record<string, unknown>> | null | undefined)?.[name] ?? 0);
}
