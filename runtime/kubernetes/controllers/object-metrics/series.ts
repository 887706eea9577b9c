/** The forms in which a kind describes the series of one object. Pure. */

import type { Typed } from '../../api/objects/object-bytes.ts';
import { nanosOf } from '../../api/quantities.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { Resource } from '../../client/object-ref.ts';

type Labels = Readonly<Record<string, string | number | boolean | undefined>>;
type Value = number | bigint | boolean | undefined;
/** An undefined value is no series. */
export type Row = readonly [labels: Labels, value: Value];
/** By the end of each metric's name. */
export type Series = Readonly<Record<string, Value | readonly Row[]>>;

export interface MeasuredKind {
  /** The word after `kube_`. */
  readonly name: string;
  readonly of: Resource;
  readonly seriesOf: (object: never) => Series;
}

export function measured<Type>(
  name: string,
  of: Resource<Type>,
  seriesOf: (object: Typed<Type>) => Series,
): MeasuredKind {
  return { name, of, seriesOf };
}

export const info = (labels: Labels): readonly Row[] => [[labels, 1]];

export function secondsOf(time: unknown): number | undefined {
  return typeof time === 'string' ? Date.parse(time) / 1000 : undefined;
}

export function amountOf(quantity: string | undefined): number | undefined {
  return quantity === undefined ? undefined : Number(nanosOf(quantity) / 1_000_000n) / 1000;
}

/** One series for each state. Only that of the current state is 1. */
export function oneOf(
  label: string,
  states: readonly string[],
  current: string | undefined,
  more: Labels = {},
): readonly Row[] {
  return states.map((state) => [{ ...more, [label]: state }, state === current]);
}

type Conditions = readonly { readonly type?: string; readonly status?: string }[] | undefined;
const truths = ['true', 'false', 'unknown'];

export function allConditions(conditions: Conditions = []): readonly Row[] {
  return conditions.flatMap(({ type, status }) =>
    oneOf('status', truths, status?.toLowerCase(), { condition: type }),
  );
}

export function oneCondition(conditions: Conditions, wanted: string): readonly Row[] {
  const found = conditions?.find(({ type }) => type === wanted);
  return found === undefined ? [] : oneOf('condition', truths, found.status?.toLowerCase());
}

export function owners({ ownerReferences = [] }: NonNullable<Pod['metadata']>): readonly Row[] {
  if (ownerReferences.length === 0) return info({});
  return ownerReferences.flatMap(({ kind, name, controller = false }) =>
    info({ owner_kind: kind, owner_name: name, owner_is_controller: controller }),
  );
}

export function amounts(
  quantities: Readonly<Record<string, string>> = {},
  more: Labels = {},
): readonly Row[] {
  return Object.entries(quantities).map(([name, quantity]) => {
    const unit =
      name === 'cpu' ? 'core' : /^(memory|ephemeral-storage|hugepages-.*)$/.test(name) ? 'byte' : 'integer';
    return [{ ...more, resource: name.replace(/\W/g, '_'), unit }, amountOf(quantity)];
  });
}
