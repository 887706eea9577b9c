/** The form of a check, and helpers that build the messages about violations. Pure. */
import type { Container, PodSpec } from '../../../api/schemas/generated/types/api-core-v1.ts';

export interface Violation {
  readonly reason: string;
  readonly detail: string;
}

/** All containers, in the order in which messages name them. */
export function containersOf(spec: PodSpec): readonly Container[] {
  const { initContainers = [], containers, ephemeralContainers = [] } = spec;
  return [...initContainers, ...containers, ...(ephemeralContainers as readonly Container[])];
}

/** Returns a text such as `container "a"` or `containers "a", "b"`. */
export function nameAll(containers: readonly Container[]): string {
  return `${plural('container', containers.length)} ${quoteAll(containers.map(({ name }) => name ?? ''))}`;
}

/** Returns the words that say where the forbidden setting is: in the pod, its containers, or both. */
export function settersOf(isPod: boolean, containers: readonly Container[]): string {
  return [...(isPod ? ['pod'] : []), ...(containers.length === 0 ? [] : [nameAll(containers)])].join(' and ');
}

export function quoteAll(texts: readonly string[]): string {
  return texts.map((text) => JSON.stringify(text)).join(', ');
}

/** The texts without duplicates, sorted. */
export function distinct(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)].sort();
}

export function plural(word: string, count: number): string {
  return count === 1 ? word : `${word}s`;
}

export interface CheckedPod {
  readonly annotations: Readonly<Record<string, string>>;
  readonly spec: PodSpec;
}

export interface Check {
  /** The minor version of Kubernetes that introduced the check. */
  readonly since: number;
  /** From this minor version on, the restricted level has a stricter check instead. */
  readonly replacedSince?: number;
  readonly check: (pod: CheckedPod, version: number) => Violation | null;
}
