/**
 * Compares pod templates, and computes the hash in the names and labels of the revisions of a Deployment or
 * DaemonSet. Pure.
 */
import { createHash } from 'node:crypto';
import type { PodTemplateSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { stringifyJson } from '../../api/schemas/json-text.ts';
import { setPodTemplateDefaults } from '../../apiserver/kinds/core/pod-template.ts';

/** The characters of generated names. They include no vowels, so that names contain no words. */
const letters = 'bcdfghjklmnpqrstvwxz2456789';
const hashLength = 10;

/**
 * Returns the hash of a template. The hash is computed only for a new revision. Existing revisions are found
 * by comparing templates, so a later version of Trivet may compute the hash in another way.
 * @param collisions the number of name collisions so far (`status.collisionCount`)
 */
export function templateHash(template: PodTemplateSpec, collisions: number): string {
  const bytes = createHash('sha256')
    .update(`${canonicalText(template)}${collisions}`)
    .digest();
  return Array.from(bytes.subarray(0, hashLength), (byte) => letters[byte % letters.length]).join('');
}

/**
 * Whether two templates make the same pods. Missing defaults are filled in first, because a stored template
 * can be older than a default. The label `ignoredLabel` does not count.
 */
export function isSameTemplate(a: PodTemplateSpec, b: PodTemplateSpec, ignoredLabel: string): boolean {
  const [first, second] = [a, b].map((template) =>
    canonicalText(setPodTemplateDefaults(withoutLabel(template, ignoredLabel))),
  );
  return first === second;
}

export function withLabel(template: PodTemplateSpec, name: string, value: string): PodTemplateSpec {
  const { metadata } = template;
  return { ...template, metadata: { ...metadata, labels: { ...metadata?.labels, [name]: value } } };
}

function withoutLabel(template: PodTemplateSpec, name: string): PodTemplateSpec {
  const { [name]: _, ...labels } = template.metadata?.labels ?? {};
  return { ...template, metadata: { ...template.metadata, labels } };
}

function canonicalText(value: object): string {
  return stringifyJson(canonical(value) as object);
}

/** Puts the fields in alphabetical order, and leaves out those without a value. */
export function canonical(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(canonical);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value)
    .filter(([, field]) => field !== undefined && field !== null)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([name, field]) => [name, canonical(field)]));
}
