/**
 * Checks the approval of APIs in `*.k8s.io` and `*.kubernetes.io`, the groups of the Kubernetes community. An
 * annotation must link to the community's review, or say that the API is unapproved.
 * (k8s.io/apiextensions-apiserver/pkg/apihelpers, GetAPIApprovalState; pkg/controller/apiapproval) Pure.
 */
import type { CustomResourceDefinition } from '../../api/schemas/generated/types/apiextensions-v1.ts';

export const approvalAnnotation = 'api-approved.kubernetes.io';

export interface Approval {
  readonly state: 'missing' | 'bypassed' | 'approved' | 'invalid';
  /** The message of the condition, worded as in kube-apiserver. */
  readonly why: string;
}

/** Returns null if the group of the definition needs no approval. */
export function approvalOf({ metadata, spec }: CustomResourceDefinition): Approval | null {
  if (!/(^|\.)(k8s|kubernetes)\.io$/.test(spec.group ?? '')) return null;
  const annotation = metadata?.annotations?.[approvalAnnotation] ?? '';
  const need = `protected groups must have approval annotation "${approvalAnnotation}"`;
  const see = 'see https://github.com/kubernetes/enhancements/pull/1111';
  if (annotation === '') return { state: 'missing', why: `${need}, ${see}` };
  if (annotation.startsWith('unapproved')) {
    return { state: 'bypassed', why: `not approved: ${JSON.stringify(annotation)}` };
  }
  const isAddress = /^[a-z][a-z0-9+.-]*:\/\/[^/?#\s]\S*$/i.test(annotation);
  if (isAddress) return { state: 'approved', why: `approved in ${annotation}` };
  const why = `${need} with either a URL or a reason starting with "unapproved", ${see}`;
  return { state: 'invalid', why };
}
