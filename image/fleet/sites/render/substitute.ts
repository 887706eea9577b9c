/**
 * Puts a site's values into parsed files. A value is never parsed or searched for placeholders, so none of
 * its characters has a meaning. Messages quote no value. Pure.
 */
import { objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../../base/build-error.ts';
import { placeholder } from '../../../builder/application/compose/site-variables.ts';

export type Values = Readonly<Record<string, unknown>>;
type Path = readonly string[];

export interface Scope {
  readonly site: { readonly name: string };
  readonly labels: Values;
  readonly values: Values;
}

/** Kubernetes replaces `$(NAME)` and `$$` in these fields. */
const expandedField = /(^| )(containers|initContainers) \d+ (env \d+ value|args \d+|command \d+)$/;

/** Each returns undefined for a value that it cannot convert. */
const filters = new Map<string, (value: unknown) => unknown>([
  ['text', textOf],
  ['number', (value) => (/^-?\d{1,15}(\.\d+)?$/.test(textOf(value) ?? '') ? Number(value) : undefined)],
  ['boolean', (value) => [true, false].find((one) => String(one) === textOf(value)?.toLowerCase())],
  ['json', (value) => JSON.stringify(value)],
  ['url', (value) => textOf(value) && encodeURIComponent(String(value).toWellFormed())],
  ['base64', (value) => textOf(value) && Buffer.from(String(value)).toString('base64')],
]);

export function hasPlaceholders(tree: unknown): boolean {
  return JSON.stringify(tree).search(placeholder) >= 0;
}

/** A text that is only a placeholder gets the value's type. @throws BuildError */
export function substitute<Tree>(tree: Tree, scope: Scope, placeOf: (path: Path) => string): Tree {
  const walk = (value: unknown, path: Path): unknown => {
    if (typeof value === 'string') return fill(value, path);
    if (Array.isArray(value)) return value.map((one, index) => walk(one, [...path, String(index)]));
    if (!isMap(value)) return value;
    return Object.fromEntries(
      Object.entries(value).map(([key, one]) => [fill(key, path, true), walk(one, [...path, key])]),
    );
  };
  const fill = (text: string, path: Path, isKey = false): unknown => {
    if (!text.includes('${')) return text;
    const isExpanded = expandedField.test(path.join(' '));
    let whole: unknown;
    const filled = text.replace(placeholder, (found, escaped: string, expression: string) => {
      if (escaped) return found.slice(1);
      const refuse = (why: string) => new BuildError('recipe', `${placeOf(path)}: ${found} ${why}.`);
      const value = evaluate(expression, scope, refuse);
      if (found === text && !isKey && !isExpanded) whole = value;
      else if (textOf(value) === undefined)
        throw refuse('is a list or a map, but stands in a text: add "| json"');
      const part = textOf(value) ?? '';
      return isExpanded ? part.split('$').join('$$') : part;
    });
    return whole ?? filled;
  };
  return walk(tree, []) as Tree;
}

function evaluate(expression: string, scope: Scope, refuse: (why: string) => BuildError): unknown {
  const [name = '', ...steps] = expression.split('|').map((part) => part.trim());
  const [root = '', ...rest] = name.normalize().split('.');
  const found = [root, ...(root === 'labels' ? [rest.join('.')] : rest)].reduce<unknown>(
    (value, key) => (isMap(value) && Object.hasOwn(value, key) ? value[key] : undefined),
    scope,
  );
  const advice = {
    site: 'there is only site.name',
    labels: 'give the site this label',
    values: 'add it to the table of sites, or give it a default in all/values.yaml',
  };
  if (found === undefined || found === null) throw refuse(`is not set: ${advice[root as keyof Scope]}`);
  return steps.reduce<unknown>((value, step) => {
    const filter = filters.get(step);
    if (filter === undefined) throw refuse(`has an unknown filter: use ${[...filters.keys()].join(', ')}`);
    const result = filter(value);
    if (result === undefined) throw refuse(`cannot be converted to ${step}: correct the value`);
    return result;
  }, found);
}

/** Merges maps key by key. Other values of later layers replace earlier ones, as in Helm. */
export function mergeValues(layers: readonly Values[]): Values {
  const merged = new Map<string, unknown>();
  for (const [key, value] of layers.flatMap((layer) => Object.entries(layer)))
    merged.set(key, isMap(value) ? mergeValues([objectAt(merged.get(key)), value]) : value);
  return Object.fromEntries(merged);
}

/** Turns the names of a table's columns, such as `till.port`, into maps. */
export function nestValues(flat: Values): readonly Values[] {
  return Object.entries(flat).map(
    ([name, value]) => name.split('.').reduceRight((inner, key) => ({ [key]: inner }), value) as Values,
  );
}

export function isMap(value: unknown): value is Values {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function textOf(value: unknown): string | undefined {
  return typeof value === 'object' ? undefined : String(value);
}
