/** cel-go's further functions for lists. (ext/lists.go, and cel/library.go for optional values) Pure. */
import { type Budget, EvaluationError, spend } from '../budget.ts';
import type { FunctionTable, Run } from '../signature.ts';
import { compare, contains, isKind, itemsOf, type ListValue, list, type Value } from '../values.ts';
import { ofOrdered } from './lists.ts';

function read(value: Value | undefined, budget: Budget): Value[] {
  spend(budget, 10 + (value as ListValue).size);
  return itemsOf(value as ListValue);
}

/** Returns the items in the order of their keys. */
export function sortByKeys(pairs: readonly (readonly [item: Value, key: Value])[], budget: Budget): Value {
  spend(budget, pairs.length * Math.log2(pairs.length + 1));
  return list(pairs.toSorted(([, a], [, b]) => compare(a, b, budget)).map(([item]) => item));
}

const flatten: Run = ([given, levels = 1n], budget) => {
  if ((levels as bigint) < 0n) throw new EvaluationError('level must be non-negative');
  const flat = (value: Value, left: bigint): Value[] =>
    left >= 0n && isKind(value, 'list')
      ? read(value, budget).flatMap((item) => flat(item, left - 1n))
      : [value];
  return list(flat(given as Value, levels as bigint));
};

const slice: Run = ([given, from, to], budget) => {
  const [{ size, at }, start, end] = [given as ListValue, Number(from), Number(to)];
  const refusal = (why: string) => new EvaluationError(`cannot slice(${start}, ${end}), ${why}`);
  if (start < 0 || end < 0) throw refusal('negative indexes not supported');
  if (start > end) throw refusal('start index must be less than or equal to end index');
  if (end > size) throw refusal(`list is length ${size}`);
  return list(read({ kind: 'list', size: end - start, at: (index) => at(start + index) }, budget));
};

function endOf({ size, at }: ListValue, isLast: boolean): Value {
  return { kind: 'optional', value: size === 0 ? undefined : at(isLast ? size - 1 : 0) };
}

const unwrap: Run = ([given], budget) =>
  list(
    read(given, budget).flatMap((item) => {
      if (!isKind(item, 'optional')) throw new EvaluationError('no such overload');
      return item.value === undefined ? [] : [item.value];
    }),
  );

export const listExtensions: FunctionTable = {
  ...ofOrdered(
    'sort',
    (item) => `list<${item}>`,
    ([given], budget) =>
      sortByKeys(
        read(given, budget).map((item) => [item, item]),
        budget,
      ),
  ),
  'list<T>.slice(int, int): list<T>': slice,
  'list<dyn>.flatten(): list<dyn>': flatten,
  'list<dyn>.flatten(int): list<dyn>': flatten,
  'list<T>.reverse(): list<T>': ([given], budget) => list(read(given, budget).reverse()),
  'list<T>.distinct(): list<T>': ([given], budget) => {
    const kept: Value[] = [];
    for (const item of read(given, budget)) if (!contains(list(kept), item, budget)) kept.push(item);
    return list(kept);
  },
  '::lists.range(int): list<int>': ([count], budget) =>
    list(read({ kind: 'list', size: Math.max(0, Number(count)), at: (index) => BigInt(index) }, budget)),
  'list<T>.first(): optional<T>': ([given]) => endOf(given as ListValue, false),
  'list<T>.last(): optional<T>': ([given]) => endOf(given as ListValue, true),
  'list<optional<T>>.unwrapOpt(): list<T>': unwrap,
  '::optional.unwrap(list<optional<T>>): list<T>': unwrap,
};
