/**
 * While a release gives a claim to a new program, an annotation of the claim says which pods may be scheduled
 * to write to it (`components/manifests/handover/`). Pods are told apart by the revision of their template.
 * Pure.
 */
import type { WithMetadata } from '../../api/objects/object-state.ts';
import { annotationOf } from '../../api/objects/object-state.ts';

export const gateAnnotation = 'trivet/handover';

export interface Gate {
  /** The inventory of the release's list. */
  readonly owner: string;
  /** `only`: these revisions, until the claim is copied. `except`: all others, afterwards. */
  readonly admits: 'only' | 'except';
  readonly revisions: readonly string[];
}

export function formatGate({ owner, admits, revisions }: Gate): string {
  return [owner, admits, ...revisions].join(' ');
}

export function gateOf(claim: WithMetadata): Gate | null {
  const [owner = '', admits, ...revisions] = annotationOf(claim, gateAnnotation).split(' ');
  return admits === 'only' || admits === 'except' ? { owner, admits, revisions } : null;
}

/** Returns '' for a pod of a Job, or without a controller. */
export function revisionIn(labels: Readonly<Record<string, string>> = {}): string {
  return labels['pod-template-hash'] ?? labels['controller-revision-hash'] ?? '';
}

/** Returns a clause about the claim if it keeps this revision out; otherwise null. */
export function explainGate(claim: WithMetadata, revision: string): string | null {
  const gate = gateOf(claim);
  if (gate === null || gate.revisions.includes(revision) === (gate.admits === 'only')) return null;
  return gate.admits === 'only'
    ? 'is copied before a new program gets it'
    : 'may have data of a newer program: see "trivet update status"';
}
