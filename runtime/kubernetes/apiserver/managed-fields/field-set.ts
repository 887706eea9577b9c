/**
 * Sets of paths in an object, and operations on them. A set that contains a path need not contain the paths
 * below it.
 */
import { compareElements, type Element, formatElement } from './element.ts';

export interface FieldSet {
  /** The paths that have a single step. An `Element` is one step of a path. */
  readonly members: ReadonlySet<Element>;
  /** The longer paths, by their first step. Contains no empty sets. */
  readonly children: ReadonlyMap<Element, FieldSet>;
}

export type Path = readonly Element[];

export const emptySet: FieldSet = { members: new Set(), children: new Map() };

export function isEmptySet(set: FieldSet): boolean {
  return set.members.size === 0 && set.children.size === 0;
}

/** Creates a set of these paths. The empty path is ignored. */
export function setOf(paths: Iterable<Path>): FieldSet {
  const root: MutableSet = { members: new Set(), children: new Map() };
  for (const path of paths) {
    let at = root;
    for (const [index, element] of path.entries()) {
      if (index === path.length - 1) at.members.add(element);
      else at = childOf(at, element);
    }
  }
  return root;
}

interface MutableSet extends FieldSet {
  readonly members: Set<Element>;
  readonly children: Map<Element, MutableSet>;
}

function childOf(set: MutableSet, element: Element): MutableSet {
  const known = set.children.get(element);
  if (known !== undefined) return known;
  const made: MutableSet = { members: new Set(), children: new Map() };
  set.children.set(element, made);
  return made;
}

export function union(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmptySet(a)) return b;
  if (isEmptySet(b)) return a;
  const children = new Map(a.children);
  for (const [element, set] of b.children) {
    const own = children.get(element);
    children.set(element, own === undefined ? set : union(own, set));
  }
  return { members: new Set([...a.members, ...b.members]), children };
}

/** The paths that are in both sets. */
export function intersection(a: FieldSet, b: FieldSet): FieldSet {
  return {
    members: keep(a.members, (element) => b.members.has(element)),
    children: mapChildren(a, (set, element) => {
      const other = b.children.get(element);
      return other === undefined ? emptySet : intersection(set, other);
    }),
  };
}

/** The paths that are only in the first set. */
export function difference(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmptySet(a) || isEmptySet(b)) return a;
  return {
    members: keep(a.members, (element) => !b.members.has(element)),
    children: mapChildren(a, (set, element) => {
      const other = b.children.get(element);
      return other === undefined ? set : difference(set, other);
    }),
  };
}

/** The paths of `a`, without those that are in `b` or below a path in `b`. */
export function differenceWithBelow(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmptySet(a) || isEmptySet(b)) return a;
  return {
    members: keep(a.members, (element) => !b.members.has(element)),
    children: mapChildren(a, (set, element) => {
      if (b.members.has(element)) return emptySet;
      const other = b.children.get(element);
      return other === undefined ? set : differenceWithBelow(set, other);
    }),
  };
}

/** Stands for every item of a list, in the second set of `intersectionWithBelow`. */
export const anyElement: Element = 'f:*';

/** The paths of `a` that are in `b` or below a path in `b`. */
export function intersectionWithBelow(a: FieldSet, b: FieldSet): FieldSet {
  return {
    members: keep(a.members, (element) => b.members.has(element)),
    children: mapChildren(a, (set, element) => {
      if (b.members.has(element)) return set;
      const other = b.children.get(element) ?? b.children.get(anyElement);
      return other === undefined ? emptySet : intersectionWithBelow(set, other);
    }),
  };
}

function keep(members: ReadonlySet<Element>, isKept: (element: Element) => boolean): ReadonlySet<Element> {
  const kept = new Set<Element>();
  for (const element of members) if (isKept(element)) kept.add(element);
  return kept;
}

function mapChildren(
  set: FieldSet,
  change: (child: FieldSet, element: Element) => FieldSet,
): ReadonlyMap<Element, FieldSet> {
  const children = new Map<Element, FieldSet>();
  for (const [element, child] of set.children) {
    const changed = change(child, element);
    if (!isEmptySet(changed)) children.set(element, changed);
  }
  return children;
}

export function isSameSet(a: FieldSet, b: FieldSet): boolean {
  return (
    a.members.size === b.members.size &&
    a.children.size === b.children.size &&
    [...a.members].every((element) => b.members.has(element)) &&
    [...a.children].every(([element, child]) => {
      const other = b.children.get(element);
      return other !== undefined && isSameSet(child, other);
    })
  );
}

/** All paths in Go's order: first the `members` of a set, then the paths in its `children`. */
export function* pathsOf(set: FieldSet, prefix: Path = []): Generator<Path> {
  for (const element of [...set.members].sort(compareElements)) yield [...prefix, element];
  for (const [element, child] of [...set.children].sort(([a], [b]) => compareElements(a, b))) {
    yield* pathsOf(child, [...prefix, element]);
  }
}

/** Formats a path for messages, for example `.spec.containers[name="web"].image`. */
export function formatPath(path: Path): string {
  return path.map(formatElement).join('');
}
