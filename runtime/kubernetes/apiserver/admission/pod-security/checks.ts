/** The types of a single check and of its input. */
import type { PodSpec } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { Violation } from './words.ts';

export interface CheckedPod {
  readonly annotations: Readonly<Record<string, string>>;
  readonly spec: PodSpec;
}

export interface Check {
  readonly id: string;
  /** The minor version of Kubernetes that introduced the check. */
  readonly since: number;
  /** From this minor version on, the restricted level has a stricter check instead. */
  readonly replacedSince?: number;
  readonly check: (pod: CheckedPod, version: number) => Violation | null;
}
