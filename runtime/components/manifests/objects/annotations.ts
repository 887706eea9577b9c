/** Reads the annotations of Helm's hooks. The builder uses this file too. Pure. */
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';

/**
 * The build gives this annotation to the objects of a chart with hooks. Hooks without it are ordinary
 * objects, as when kubectl applies the output of `helm template`.
 */
export const helmReleaseAnnotation = 'trivet/release';
export const hookAnnotation = 'helm.sh/hook';

export function annotationOf(object: unknown, name: string): string {
  return stringAt(object, 'metadata', 'annotations', name);
}

/** Returns words such as `pre-install`; none for an ordinary object. */
export function eventsOf(object: unknown): readonly string[] {
  return wordsIn(annotationOf(object, hookAnnotation));
}

export function weightOf(hook: unknown): number {
  const text = annotationOf(hook, 'helm.sh/hook-weight');
  return /^[-+]?\d+$/.test(text) ? Number(text) : 0;
}

export function deletePoliciesOf(hook: unknown): readonly string[] {
  return wordsIn(annotationOf(hook, 'helm.sh/hook-delete-policy') || 'before-hook-creation');
}

function wordsIn(text: string): readonly string[] {
  return text.toLowerCase().match(/[^\s,]+/g) ?? [];
}

/** The name, after its namespace, of the Helm release that orders a Compose project's one-time services. */
export const composeHelmRelease = 'compose';
