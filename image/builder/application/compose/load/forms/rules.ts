/**
 * Rules check the type of a value and convert it to its long form. This file has the general rules, from
 * which `service.ts` and `project.ts` describe a Compose file. Pure.
 */
import { homedir } from 'node:os';
import path from 'node:path';
import type { Context } from '../context.ts';
import {
  type Entry,
  listNode,
  mapNode,
  mapValues,
  type Node,
  originBelow,
  refuse,
  scalarNode,
} from '../tree.ts';

/** @throws BuildError if the value has the wrong type or form. */
export type Rule = (node: Node, context: Context) => Node;

/** Applies a rule, and keeps the value's tag. */
export function apply(rule: Rule, node: Node, context: Context): Node {
  if (node.tag === undefined) return rule(node, context);
  return node.tag === 'reset' ? node : { ...rule(node, context), tag: node.tag };
}

export function isNull(node: Node): boolean {
  return node.kind === 'scalar' && node.value === null && node.tag !== 'reset';
}

/** Returns a value as text. Compose converts numbers, so that `1.10` becomes `1.1`. */
export function textOf(node: Node, { warn }: Context): string {
  if (node.kind === 'map')
    throw refuse(node.origin, 'must be text, not a map: put a text that contains ": " in quotes');
  if (node.kind === 'list') throw refuse(node.origin, 'must be text, not a list');
  if (node.value === null) throw refuse(node.origin, 'has no value: write one, or delete the line');
  const { spelling, origin } = node;
  if (spelling !== undefined && spelling.written !== spelling.converted)
    warn(origin, `the number in line ${origin.line} changes its spelling, as in Compose: put it in quotes`);
  return spelling?.converted ?? String(node.value);
}

export const text: Rule = (node, context) => scalarNode(textOf(node, context), node.origin);

export const boolean: Rule = (node) => {
  const word = node.kind === 'scalar' ? String(node.value) : '';
  if (!/^(true|yes|y|on|false|no|n|off)$/i.test(word)) throw refuse(node.origin, 'must be true or false');
  return scalarNode(/^(true|yes|y|on)$/i.test(word), node.origin);
};

export function oneOf(...words: readonly string[]): Rule {
  return (node, context) => {
    if (words.includes(textOf(node, context))) return node;
    throw refuse(node.origin, `must be one of ${words.join(', ')}`);
  };
}

/** Makes a path absolute. */
export const hostPath: Rule = (node, context) =>
  scalarNode(resolvePath(textOf(node, context), context), node.origin);

export function resolvePath(written: string, { directory, lookUp }: Context): string {
  if (written.startsWith('~')) return path.join(lookUp('HOME') ?? homedir(), written.slice(1));
  return isRelativePath(written) ? path.resolve(directory, written) : written;
}

/** Paths with a drive letter and network paths of Windows count as absolute. */
export function isRelativePath(written: string): boolean {
  return !/^([/~]|[a-z]:[\\/]|\\\\)/i.test(written);
}

/** A map with known keys. A known key without a value is left out, and other keys stay as they are. */
export function fields(rules: Readonly<Record<string, Rule>>, required: readonly string[] = []): Rule {
  const known = new Map(Object.entries(rules));
  return (node, context) => {
    if (node.kind !== 'map' && !isNull(node))
      throw refuse(
        node.origin,
        `must be a map, with keys such as "${required[0] ?? Object.keys(rules)[0]}:"`,
      );
    const entries = new Map<string, Node>();
    for (const [name, value] of node.kind === 'map' ? node.entries : []) {
      const rule = known.get(name);
      if (rule === undefined) entries.set(name, value);
      else if (!isNull(value)) entries.set(name, apply(rule, value, context));
    }
    const missing = required.find((name) => !entries.has(name) || entries.get(name)?.tag === 'reset');
    if (missing !== undefined) throw refuse(node.origin, `"${missing}" is missing: add it`);
    return mapNode(entries, node.origin);
  };
}

/** A map from names to values of one kind. */
export function mapOf(rule: Rule): Rule {
  return (node, context) => {
    if (node.kind !== 'map')
      throw refuse(node.origin, 'must be a map: write each entry as "NAME:", without "-"');
    return mapValues(node, (value) => apply(rule, value, context));
  };
}

/** A list. If the rule turns an item into a list, its items take that item's place. */
export function listOf(rule: Rule): Rule {
  return (node, context) => {
    if (node.kind !== 'list') throw refuse(node.origin, 'must be a list: begin each item with "- "');
    const items = node.items.flatMap((item) => {
      const result = rule(item, context);
      return result.kind === 'list' ? result.items : [result];
    });
    return listNode(items, node.origin);
  };
}

export function oneOrListOf(rule: Rule): Rule {
  return (node, context) =>
    listOf(rule)(node.kind === 'scalar' ? listNode([node], node.origin) : node, context);
}

/** Applies `long` to a map. Anything else is text, which `expand` turns into the long form. */
export function shortOrLong(expand: (text: string, node: Node, context: Context) => Node, long: Rule): Rule {
  return (node, context) =>
    long(node.kind === 'map' ? node : expand(textOf(node, context), node, context), context);
}

/** The result replaces the value of an earlier file, instead of being merged with it. */
export function atomic(rule: Rule): Rule {
  return (node, context) => ({ ...rule(node, context), isAtomic: true });
}

/** A map of texts, or a list of `NAME=value`. `fallBack` gives the value of a name that has none. */
export function dictionary(fallBack: (name: string, context: Context) => string | null): Rule {
  return (node, context) => {
    if (node.kind === 'scalar') throw refuse(node.origin, 'must be a map, or a list of "- NAME=value"');
    return mapValues(splitAssignments(node, context), (value, name) => {
      if (!isNull(value)) return apply(text, value, context);
      return { ...scalarNode(fallBack(name, context), value.origin), isAtomic: true };
    });
  };
}

/** Turns a list of `NAME=value` into a map. Other values stay as they are. */
export function splitAssignments(node: Node, context: Context): Node {
  if (node.kind !== 'list') return node;
  const entries = node.items.map((item): Entry => {
    if (item.kind === 'map')
      throw refuse(item.origin, 'must be NAME=value: replace ": " by "=", or put the whole item in quotes');
    const assignment = textOf(item, context);
    const [name = ''] = assignment.split('=', 1);
    const value = name === assignment ? null : assignment.slice(name.length + 1);
    // A name from a variable must not reach messages through the key.
    const origin = item.origin.hasVariables ? item.origin : originBelow(node.origin, name, item.origin.line);
    return [name, scalarNode(value, origin)];
  });
  return mapNode(
    entries.filter(([name]) => name !== ''),
    node.origin,
  );
}
