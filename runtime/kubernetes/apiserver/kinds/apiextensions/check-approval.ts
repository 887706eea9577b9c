/**
 * Checks the approval annotation of definitions in the groups of the Kubernetes community, `*.k8s.io` and
 * `*.kubernetes.io`. (pkg/apis/apiextensions/validation, validateAPIApproval) Pure.
 */

import type { CustomResourceDefinition } from '../../../api/schemas/generated/types/apiextensions-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { approvalAnnotation, approvalOf } from '../../custom-resources/api-approval.ts';
import { invalidValue, required } from '../field-errors.ts';

/**
 * Refuses a missing or invalid approval. An update is accepted if the old definition already had the same
 * problem.
 * @param old null if the definition is being created
 */
export function checkApproval(
  next: CustomResourceDefinition,
  old: CustomResourceDefinition | null,
): readonly FieldError[] {
  const approval = approvalOf(next);
  if (approval === null || (old !== null && approval.state === approvalOf(old)?.state)) return [];
  const field = `metadata.annotations[${approvalAnnotation}]`;
  switch (approval.state) {
    case 'missing':
      return [required(field, approval.why)];
    case 'invalid':
      return [invalidValue(field, next.metadata?.annotations?.[approvalAnnotation], approval.why)];
    case 'approved':
    case 'bypassed':
      return [];
  }
}
