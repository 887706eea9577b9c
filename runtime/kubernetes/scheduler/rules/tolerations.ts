/** Whether tolerations of a pod accept a taint of a node. (k8s.io/component-helpers/scheduling) Pure. */
import type { Taint, Toleration } from '../../api/schemas/generated/types/api-core-v1.ts';

export function tolerates(tolerations: readonly Toleration[] | undefined, taint: Taint): boolean {
  return (tolerations ?? []).some(({ key = '', operator = '', value = '', effect = '' }) => {
    if (effect !== '' && effect !== taint.effect) return false;
    if (key !== '' && key !== taint.key) return false;
    return operator === 'Exists' || value === (taint.value ?? '');
  });
}
