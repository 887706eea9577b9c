/** Estimates of the sizes of values, made before the values are known. (cel-go, checker/cost.go) Pure. */
import type { Type } from './types.ts';

/**
 * The maximum size of a variable or of a part of it, in characters, bytes, items or entries. 0 for types
 * without a size.
 */
export interface Extent {
  readonly most: number;
  /** For the items of a list, or the values of a map. */
  readonly element?: Extent;
  /** For the keys of a map. */
  readonly key?: Extent;
  readonly fields?: ReadonlyMap<string, Extent>;
}

export interface Size {
  readonly least: number;
  readonly most: number;
}

/** The estimate for one node of an expression. */
export interface Estimate {
  readonly cost: number;
  readonly type: Type;
  readonly size: Size;
  /** Null if the value does not come from a variable. */
  readonly extent: Extent | null;
  /** The size of the items, if the expression itself creates the list or map. */
  readonly items: Size | null;
  readonly path: Path;
  /** The value of a literal integer. */
  readonly constant?: number;
}

/**
 * The part of `self` from which Kubernetes takes the size of a value. Kubernetes records the fields and
 * indexes that lead to the value, and takes the first step for `self`, whatever that step is. So the items of
 * a computed list get the size of `self`, which is 0 for an object. Published rules depend on this, so the
 * estimate uses the smaller of this size and the true one. The budget at run time still limits such rules.
 * `none`: the value is computed. `unknown`: the steps lead to no part of `self`.
 */
export type Path = Extent | 'none' | 'unknown';

/** Returns the size, limited by the size that Kubernetes finds at the path. */
export function limitedBy(path: Path, size: Size): Size {
  return typeof path === 'object' && path.most < size.most ? atMost(path.most) : size;
}

/** The size of the items of a list, or of the values of a map. */
export function itemSize({ extent, items, size }: Estimate): Size {
  if (items !== null) return items;
  if (extent?.element !== undefined) return atMost(extent.element.most);
  return size.most === 0 ? exactly(0) : anySize;
}

/** cel-go's maximum for sizes and costs, which are 64-bit numbers. */
const largest = 2 ** 64;

export const anySize: Size = { least: 0, most: largest };

export function exactly(size: number): Size {
  return { least: size, most: size };
}

export function atMost(size: number): Size {
  return { least: 0, most: size };
}

/** The range that includes all given sizes; null if the list is empty. */
export function unionOf(sizes: readonly Size[]): Size | null {
  if (sizes.length === 0) return null;
  return {
    least: Math.min(...sizes.map(({ least }) => least)),
    most: Math.max(...sizes.map(({ most }) => most)),
  };
}

export function bounded(value: number): number {
  return Math.min(value, largest);
}
