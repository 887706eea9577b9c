/**
 * Merges values in their long forms (Compose specification, "Merge and override"). Maps are merged and lists
 * are joined. `complete-service.ts` later removes the items that a later item replaces. Pure.
 */
import type { Context } from '../context.ts';
import { isNull, splitAssignments } from '../forms/rules.ts';
import { listNode, mapNode, type Node, textAt } from '../tree.ts';

/** The keys without a type in the model that may be a list in one file and a map in another. */
const dictionaries: readonly string[] = ['labels', 'additional_contexts', 'extra_hosts', 'models', 'ssh'];

/** The result keeps the tags of `over`, because they apply both to `extends` and to earlier files. */
export function merge(base: Node | undefined, over: Node, context: Context, key = ''): Node {
  if (base === undefined || base.tag === 'reset' || over.tag !== undefined || over.isAtomic) return over;
  if (isNull(over)) return base;
  if (base.kind === 'list' && over.kind === 'list') {
    context.count('values', base.items.length + over.items.length, over.origin);
    return listNode([...base.items, ...over.items], over.origin);
  }
  if (base.kind === 'scalar' || over.kind === 'scalar') return over;
  if (base.kind === 'list' || over.kind === 'list') {
    if (!dictionaries.includes(key)) return over;
    return merge(splitAssignments(base, context), splitAssignments(over, context), context);
  }
  if (key === 'logging' && hasOtherDriver(base, over)) return over;
  context.count('values', base.entries.size + over.entries.size, over.origin);
  const entries = new Map(base.entries);
  for (const [name, value] of over.entries) entries.set(name, merge(entries.get(name), value, context, name));
  return mapNode(entries, base.origin);
}

/** The options of one logging driver do not apply to another. */
function hasOtherDriver(base: Node, over: Node): boolean {
  const [before, after] = [textAt(base, 'driver'), textAt(over, 'driver')];
  return before !== undefined && after !== undefined && before !== after;
}

/** Removes the values with `!reset`, and all tags. Counts the size, because `extends` repeats the value. */
export function withoutTags(node: Node, context: Context): Node {
  context.count('values', 1, node.origin);
  if (node.kind === 'scalar') context.count('characters', String(node.value).length, node.origin);
  if (node.kind === 'scalar') return node.tag === undefined ? node : { ...node, tag: undefined };
  if (node.kind === 'list')
    return { ...node, tag: undefined, items: node.items.map((item) => withoutTags(item, context)) };
  const entries = new Map<string, Node>();
  for (const [name, value] of node.entries) {
    context.count('characters', name.length, value.origin);
    if (value.tag !== 'reset') entries.set(name, withoutTags(value, context));
  }
  return { ...node, tag: undefined, entries };
}
