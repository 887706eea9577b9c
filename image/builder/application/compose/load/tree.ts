/**
 * The loader's form of a YAML value. Each node knows where it was written, also after files are merged.
 * Nodes are immutable, and maps are `Map`s, so that a key such as `__proto__` has no special meaning.
 */
import { BuildError } from '../../../../base/build-error.ts';
import type { KeyPath } from './model.ts';

export interface Origin {
  /** The file's name in messages. */
  readonly file: string;
  readonly line?: number;
  /** The key in that file, such as `services.db.ports[0]`. */
  readonly key?: string;
  /** Whether the value may contain a variable's value. Messages do not show such a value. */
  readonly hasVariables?: boolean;
  /** The text as it was written. Set only if a variable has added something to it. */
  readonly template?: string;
}

interface BaseNode {
  readonly origin: Origin;
  /** The tag `!reset` or `!override`. */
  readonly tag?: 'reset' | 'override' | undefined;
  /** Whether the value replaces an earlier one without a tag, as a command does. */
  readonly isAtomic?: boolean;
}

export interface ScalarNode extends BaseNode {
  readonly kind: 'scalar';
  readonly value: string | number | boolean | null;
  /** For an unquoted value that is no text: how it was written, and how Compose converts it to text. */
  readonly spelling?: { readonly written: string; readonly converted: string };
}

export interface ListNode extends BaseNode {
  readonly kind: 'list';
  readonly items: readonly Node[];
}

export interface MapNode extends BaseNode {
  readonly kind: 'map';
  readonly entries: ReadonlyMap<string, Node>;
}

export type Node = ScalarNode | ListNode | MapNode;
export type Entry = readonly [name: string, node: Node];

export function scalarNode(value: ScalarNode['value'], origin: Origin): ScalarNode {
  return { kind: 'scalar', value, origin };
}

export function listNode(items: readonly Node[], origin: Origin): ListNode {
  return { kind: 'list', items, origin };
}

export function mapNode(entries: Iterable<Entry>, origin: Origin): MapNode {
  return { kind: 'map', entries: new Map(entries), origin };
}

export interface Fields {
  readonly [name: string]: ScalarNode['value'] | Fields | undefined;
}

/** Makes a map in which all values have the same origin. Undefined fields are left out. */
export function fromFields(fields: Fields, origin: Origin): MapNode {
  const entries = new Map<string, Node>();
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined) continue;
    const isMap = typeof value === 'object' && value !== null;
    entries.set(name, isMap ? fromFields(value, origin) : scalarNode(value, origin));
  }
  return { kind: 'map', entries, origin };
}

/** Returns a copy of the map with other entries. Undefined removes an entry. */
export function withEntries(node: Node, changes: Readonly<Record<string, Node | undefined>>): MapNode {
  const entries = new Map(entriesOf(node));
  for (const [name, value] of Object.entries(changes)) {
    if (value === undefined) entries.delete(name);
    else entries.set(name, value);
  }
  return { kind: 'map', entries, origin: node.origin, tag: node.tag };
}

/** Returns a copy of the map that has each of the fields, unless the map already has that key. */
export function withDefaults(node: Node, fields: Fields): MapNode {
  return mapNode([...fromFields(fields, node.origin).entries, ...entriesOf(node)], node.origin);
}

export function mapValues(node: Node, change: (value: Node, name: string) => Node): MapNode {
  const entries = new Map<string, Node>();
  for (const [name, value] of entriesOf(node)) entries.set(name, change(value, name));
  return { kind: 'map', entries, origin: node.origin, tag: node.tag };
}

export function nodeAt(root: Node | undefined, ...path: KeyPath): Node | undefined {
  let node = root;
  for (const step of path)
    node = node?.kind === 'list' ? node.items[Number(step)] : entriesOf(node).get(String(step));
  return node;
}

export function valueAt(root: Node | undefined, ...path: KeyPath): ScalarNode['value'] | undefined {
  const node = nodeAt(root, ...path);
  return node?.kind === 'scalar' ? node.value : undefined;
}

export function textAt(root: Node | undefined, ...path: KeyPath): string | undefined {
  const value = valueAt(root, ...path);
  return typeof value === 'string' ? value : undefined;
}

const noEntries: ReadonlyMap<string, Node> = new Map();

export function entriesOf(node: Node | undefined): ReadonlyMap<string, Node> {
  return node?.kind === 'map' ? node.entries : noEntries;
}

export function itemsOf(node: Node | undefined): readonly Node[] {
  return node?.kind === 'list' ? node.items : [];
}

/** Returns the origin of a part of a value. */
export function originBelow(parent: Origin, step: string | number, line = parent.line ?? 1): Origin {
  const { file, key } = parent;
  if (typeof step === 'number') return { file, line, key: `${key ?? ''}[${step}]` };
  return { file, line, key: key === undefined ? step : `${key}.${step}` };
}

/** Longer keys and names are cut in messages. */
const maxShownCharacters = 200;

/** Returns, for example, `compose.yaml, line 7: services.db.ports[0]`. */
export function describeOrigin({ file, line, key }: Origin): string {
  return `${file}${line === undefined ? '' : `, line ${line}`}${key === undefined ? '' : `: ${shorten(key)}`}`;
}

/** Returns a name for a message, unless the name comes from a variable. */
export function showName(name: string, origin: Origin): string {
  return origin.hasVariables ? 'named by the variable' : `"${shorten(name)}"`;
}

export function shorten(text: string): string {
  const shown = text.slice(0, maxShownCharacters).replace(/\p{Cc}/gu, ' ');
  return text.length > maxShownCharacters ? `${shown}…` : shown;
}

export function refuse(origin: Origin, problem: string): BuildError {
  return new BuildError('recipe', `${describeOrigin(origin)}: ${problem}`);
}
