/**
 * Formats values that occur in the tables of several resources. (kubernetes/pkg/printers/internalversion)
 * Pure.
 */
import { isSet, listAt, objectAt, stringAt, stringsAt, textEntriesAt } from '../../api/objects/read-path.ts';
import { type Column, name, nameOf, wide } from './printer.ts';

/** For example `a=1,b=2`; `<none>` if there are no labels. */
export function formatLabels(labels: unknown): string {
  const terms = textEntriesAt(labels).map(([key, value]) => `${key}=${value}`);
  return terms.sort(compareText).join(',') || '<none>';
}

/** Formats a `LabelSelector` as in a query. Returns '' if it is missing or empty. */
export function formatSelector(selector: unknown): string {
  const labels = textEntriesAt(selector, 'matchLabels');
  const terms = labels.map(([key, value]) => ({ key, term: `${key}=${value}` }));
  const expressions = listAt(selector, 'matchExpressions').map((expression) => {
    const key = stringAt(expression, 'key');
    return { key, term: formatExpression(key, expression) };
  });
  return [...terms, ...expressions]
    .sort((a, b) => compareText(a.key, b.key))
    .map(({ term }) => term)
    .join(',');
}

/** Like `formatSelector`, but `<none>` instead of ''. */
export function selectorOrNone(selector: unknown): string {
  return formatSelector(selector) || '<none>';
}

/** Joins the shown items, and appends how many more there are: `a,b,c + 2 more...`. */
export function formatMany(shown: readonly string[], total: number, separator = ','): string {
  const list = shown.join(separator);
  return total > shown.length ? `${list} + ${total - shown.length} more...` : list;
}

/**
 * The columns `Containers` and `Images` for a pod template.
 * @param path the names of the fields that lead to the pod's spec
 */
export function containerColumns(...path: readonly string[]): readonly [Column, Column] {
  const all = (object: unknown, field: string): string =>
    listAt(object, ...path, 'containers')
      .map((container) => stringAt(container, field))
      .join(',');
  return [
    wide('Containers', (object) => all(object, 'name'), {
      description: 'Names of each container in the template.',
    }),
    wide('Images', (object) => all(object, 'image'), {
      description: 'Images referenced by each container in the template.',
    }),
  ];
}

export function selectorColumn(...path: readonly string[]): Column {
  return wide('Selector', (object) => selectorOrNone(objectAt(object, ...path)));
}

/** The addresses of a load balancer, sorted and without duplicates. */
export function balancerAddresses(object: unknown): readonly string[] {
  const ingress = listAt(object, 'status', 'loadBalancer', 'ingress');
  const all = ingress.map((item) => stringAt(item, 'ip') || stringAt(item, 'hostname'));
  return [...new Set(all.filter((item) => item !== ''))].sort();
}

/** The condition of the given type; null if there is none. */
export function conditionOf(object: unknown, type: string, ...path: readonly string[]): unknown {
  const conditions = listAt(object, ...(path.length === 0 ? ['status', 'conditions'] : path));
  return conditions.find((condition) => stringAt(condition, 'type') === type) ?? null;
}

export function hasCondition(object: unknown, type: string): boolean {
  return stringAt(conditionOf(object, type), 'status') === 'True';
}

export function isDeleted(object: unknown): boolean {
  return isSet(object, 'metadata', 'deletionTimestamp');
}

/** For ASCII text, the order is that of Go. */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function formatExpression(key: string, expression: unknown): string {
  const values = stringsAt(expression, 'values').toSorted(compareText).join(',');
  switch (stringAt(expression, 'operator')) {
    case 'In':
      return `${key} in (${values})`;
    case 'NotIn':
      return `${key} notin (${values})`;
    case 'DoesNotExist':
      return `!${key}`;
    default:
      return key;
  }
}

/** The column `Name` of a class, which is the default if one of these annotations is `true`. */
export function className(...marks: readonly string[]): Column {
  const isDefault = (object: unknown) =>
    marks.some((mark) => stringAt(object, 'metadata', 'annotations', mark) === 'true');
  return { ...name, cell: (object) => `${nameOf(object)}${isDefault(object) ? ' (default)' : ''}` };
}
