/**
 * Estimates the highest cost of an expression from the maximum sizes of its variables, before there are any
 * values. The figures are those of cel-go and of Kubernetes' libraries, so that this server accepts every
 * rule that kube-apiserver accepts. (cel-go, checker/cost.go) Pure.
 */

import { callCost } from './library-costs.ts';
import { checkedTree, type Declarations } from './rule.ts';
import {
  anySize,
  atMost,
  type Estimate,
  type Extent,
  exactly,
  itemSize,
  limitedBy,
  type Path,
  type Size,
  unionOf,
} from './sizes.ts';
import type { FoldMacro, Node } from './syntax.ts';
import { qualifiedName } from './syntax.ts';
import type { Type } from './types.ts';
import type { Value } from './values.ts';

/**
 * @param extents the maximum sizes of the variables, by name
 * @returns null if the expression cannot be compiled
 */
export function highestCost(
  text: string,
  declarations: Declarations,
  extents: Readonly<Record<string, Extent>>,
): number | null {
  const checked = checkedTree(text, declarations);
  if (checked === null) return null;
  const root = extents.self ?? 'unknown';
  const names = new Map(Object.entries(extents).map(([name, extent]) => [name, local(root, extent)]));
  return estimate({ types: checked.types, names, root }, checked.tree).cost;
}

interface Scope {
  readonly types: ReadonlyMap<Node, Type>;
  readonly names: ReadonlyMap<string, Local>;
  readonly root: Path;
}

interface Local {
  readonly path: Path;
  readonly extent: Extent | null;
  readonly size: Size | null;
}

const steps = { name: 1, list: 10, map: 30 } as const;

function local(path: Path, extent: Extent | null, size: Size | null = null): Local {
  return { path, extent, size };
}

/** Adds one step to a path. */
function follow({ root }: Scope, path: Path, step: (extent: Extent) => Extent | undefined): Path {
  if (path === 'none') return root;
  return path === 'unknown' ? path : (step(path) ?? 'unknown');
}

function estimate(scope: Scope, node: Node): Estimate {
  const found = estimateOf(scope, node);
  const type = scope.types.get(node) ?? { kind: 'dyn' };
  const ofType = sizeOf(found.extent, type);
  const size = found.size === null || found.size.most > ofType.most ? ofType : found.size;
  return { ...found, type, size: limitedBy(found.path, size) };
}

type Found = Omit<Estimate, 'type' | 'size'> & { readonly size: Size | null };

function found(cost: number, more: Partial<Found> = {}): Found {
  return { cost, extent: null, size: null, items: null, path: 'none', ...more };
}

function sizeOf(extent: Extent | null, type: Type): Size {
  if (extent !== null) return atMost(extent.most);
  return isScalar(type) ? exactly(1) : anySize;
}

function isScalar(type: Type): boolean {
  if (type.kind === 'optional') return isScalar(type.of);
  return ['bool', 'double', 'duration', 'int', 'timestamp', 'uint'].includes(type.kind);
}

function estimateOf(scope: Scope, node: Node): Found {
  switch (node.op) {
    case 'literal':
      return found(0, {
        size: sizeOfLiteral(node.value),
        ...(typeof node.value === 'bigint' && { constant: Number(node.value) }),
      });
    case 'name':
      return found(steps.name, scope.names.get(node.name) ?? { path: scope.root });
    case 'select':
      return select(scope, node);
    case 'index': {
      const [operand, index] = [estimate(scope, node.operand), estimate(scope, node.index)];
      const isOptional = node.isOptional || operand.type.kind === 'optional';
      const path = isOptional ? 'none' : follow(scope, operand.path, ({ element }) => element);
      const size = operand.items;
      return found(operand.cost + index.cost + 1, { extent: operand.extent?.element ?? null, size, path });
    }
    case 'call': {
      // In `sets.contains(a, b)`, the word `sets` is a part of the function's name, so it has no type.
      const prefix = node.target === null || scope.types.has(node.target) ? null : qualifiedName(node.target);
      const target = node.target === null || prefix !== null ? null : estimate(scope, node.target);
      const args = node.args.map((one) => estimate(scope, one));
      const before = [...(target === null ? [] : [target]), ...args].reduce((sum, { cost }) => sum + cost, 0);
      const call = callCost(prefix === null ? node.name : `${prefix}.${node.name}`, target, args);
      return found(before + call.cost, { size: call.size ?? null, items: call.items ?? null });
    }
    case 'list': {
      const items = node.items.map(({ value }) => estimate(scope, value));
      const size = exactly(items.length);
      return found(steps.list + sum(items), { size, items: unionOf(items.map((one) => one.size)) });
    }
    case 'map': {
      const values = node.entries.map(({ value }) => estimate(scope, value));
      const keys = node.entries.map(({ key }) => estimate(scope, key));
      const items = unionOf(values.map((one) => one.size));
      return found(steps.map + sum(values) + sum(keys), { size: exactly(values.length), items });
    }
    case 'and':
    case 'or':
      return found(sum(node.operands.map((one) => estimate(scope, one))));
    case 'if': {
      const [test, then, otherwise] = [node.test, node.then, node.otherwise].map((one) =>
        estimate(scope, one),
      ) as [Estimate, Estimate, Estimate];
      const size = unionOf([then.size, otherwise.size]);
      const items = unionOf([then, otherwise].map(itemSize));
      return found(test.cost + Math.max(then.cost, otherwise.cost), { size, items });
    }
    case 'fold':
      return fold(scope, node);
    case 'optionalMap': {
      const target = estimate(scope, node.target);
      const names = new Map(scope.names).set(node.name, local(scope.root, target.extent, target.size));
      const body = estimate({ ...scope, names }, node.body);
      // cel-go expands the macro to `hasValue()`, `value()` and a loop over an empty list. The loop exists
      // only to declare the variable.
      return found(2 * target.cost + 2 + steps.list + body.cost + 1, { size: body.size });
    }
  }
}

function sum(all: readonly Estimate[]): number {
  return all.reduce((total, { cost }) => total + cost, 0);
}

function sizeOfLiteral(value: Value): Size {
  if (typeof value === 'string') return exactly([...value].length);
  if (value instanceof Uint8Array) return exactly(value.length);
  return exactly(1);
}

function select(scope: Scope, node: Extract<Node, { op: 'select' }>): Found {
  const operand = estimate(scope, node.operand);
  // `has(self.a)` costs nothing: neither the test nor the name of the variable is counted.
  if (node.isTest) return found(Math.max(0, operand.cost - steps.name));
  const hasFields = operand.type.kind === 'map' || operand.type.kind === 'object';
  const cost = operand.cost + (hasFields || node.isOptional ? steps.name : 0);
  const path = node.isOptional
    ? 'none'
    : follow(scope, operand.path, ({ fields }) => fields?.get(node.field));
  return found(cost, { extent: operand.extent?.fields?.get(node.field) ?? null, path });
}

/**
 * The cost of the loop to which cel-go expands a macro. `once` does not depend on the number of items. `each`
 * calculates the cost of one item from the cost of the body.
 */
interface Loop {
  readonly once: number;
  readonly each: (body: number) => number;
}

/**
 * `once` is the cost of the loop's initial value and its result. The numbers in `each` are the costs of the
 * loop's condition and of its step.
 */
const loops: Readonly<Record<FoldMacro, Loop>> = {
  all: { once: 1, each: (body) => 2 + 1 + body },
  exists: { once: 1, each: (body) => 3 + 1 + body },
  existsOne: { once: 2, each: (body) => body + 2 },
  map: { once: steps.list + 1, each: (body) => 2 + steps.list + body },
  filter: { once: steps.list + 1, each: (body) => body + 3 + steps.list },
  sortBy: { once: 3 * steps.list + 4, each: (body) => 2 + steps.list + body },
  transformMap: { once: steps.map + 1, each: (body) => 3 + body },
  transformMapEntry: { once: steps.map + 1, each: (body) => 2 + body },
};

function fold(scope: Scope, node: Extract<Node, { op: 'fold' }>): Found {
  const range = estimate(scope, node.range);
  const isList = range.type.kind !== 'map';
  const path =
    range.type.kind === 'dyn'
      ? 'none'
      : follow(scope, range.path, ({ element, key }) => (isList ? element : key));
  const item = local(path, range.extent?.element ?? null, range.items);
  const key = isList ? local(path, null, exactly(1)) : local(path, range.extent?.key ?? null);
  const [first, second] = node.names as [string, string | undefined];
  const names = new Map(scope.names).set(first, second === undefined && isList ? item : key);
  if (second !== undefined) names.set(second, { ...item, path: scope.root });
  const body = estimate({ ...scope, names }, node.body);
  const filter = node.filter === null ? 0 : estimate({ ...scope, names }, node.filter).cost;
  const { once, each } = loops[node.macro];
  const sorting = node.macro === 'sortBy' ? 2 * range.size.most ** 2 : 0;
  const cost = range.cost + once + sorting + range.size.most * (filter + each(body.cost));
  const isContainer = node.macro !== 'all' && node.macro !== 'exists' && node.macro !== 'existsOne';
  if (!isContainer) return found(cost);
  const items = node.macro === 'filter' || node.macro === 'sortBy' ? itemSize(range) : body.size;
  return found(cost, { size: atMost(range.size.most), items });
}
