/** The types that the parts of the autoscaler share. All amounts are in thousandths, such as millicores. */
import { nanosOf, writeQuantity } from '../../kubernetes/api/quantities.ts';
import type {
  HorizontalPodAutoscaler,
  MetricSpec,
} from '../../kubernetes/api/schemas/generated/types/api-autoscaling-v2.ts';
import { defineResource } from '../../kubernetes/client/object-ref.ts';

export const autoscalers = defineResource<HorizontalPodAutoscaler>(
  'autoscaling',
  'v2',
  'horizontalpodautoscalers',
);

export interface PodSample {
  readonly value: number;
  /** The start of the period that was measured, in milliseconds since 1970. Only processor time has it. */
  readonly sinceMilliseconds?: number;
}

export interface Failure {
  readonly kind: 'failed';
  readonly message: string;
}

/** The answer of a metrics API. Samples are by the pod's name. */
export type Reading =
  | { readonly kind: 'pods'; readonly samples: ReadonlyMap<string, PodSample> }
  | { readonly kind: 'total'; readonly value: number }
  | Failure;

/** The reasons are those of Kubernetes, because tools such as Argo CD read them. */
export interface Condition {
  readonly type: 'AbleToScale' | 'ScalingActive' | 'ScalingLimited';
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

export function condition(
  type: Condition['type'],
  holds: boolean,
  reason: string,
  message: string,
): Condition {
  return { type, status: holds ? 'True' : 'False', reason, message };
}

export function failure(message: string): Failure {
  return { kind: 'failed', message };
}

const sourceFields = ['resource', 'containerResource', 'pods', 'object', 'external'] as const;

/** Returns the field that describes a metric, in its specification or its status. */
export function sourceFieldOf({ type }: Pick<MetricSpec, 'type'>): (typeof sourceFields)[number] {
  return sourceFields.find((field) => field.toLowerCase() === type?.toLowerCase()) ?? 'resource';
}

export function amountOf(quantity: unknown): number {
  return Math.ceil(Number(nanosOf(quantity)) / 1e6);
}

export function quantityOf(amount: number): string {
  return writeQuantity(BigInt(Math.floor(amount)) * 1_000_000n);
}

export function sum(amounts: readonly number[]): number {
  return amounts.reduce((total, one) => total + one, 0);
}
