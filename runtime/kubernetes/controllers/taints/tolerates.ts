/** Whether a toleration accepts a taint. (k8s.io/api/core/v1/toleration.go) Pure. */
import type { Taint, Toleration } from '../../api/schemas/generated/types/api-core-v1.ts';

export function tolerates(tolerations: readonly Toleration[] | undefined, taint: Taint): boolean {
  return (tolerations ?? []).some((one) => acceptsTaint(one, taint));
}

/**
 * Whether the toleration accepts the taint. An empty key matches all keys, an empty effect matches all
 * effects, and the operator `Exists` matches all values.
 */
export function acceptsTaint(
  { key = '', operator = 'Equal', value = '', effect = '' }: Toleration,
  taint: Taint,
): boolean {
  if (effect !== '' && effect !== taint.effect) return false;
  if (key !== '' && key !== taint.key) return false;
  return operator === 'Exists' || (key !== '' && value === (taint.value ?? ''));
}
