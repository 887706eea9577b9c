/** Cuts one part out of a YAML document, although the part may use anchors from other parts. Pure. */
import { type Alias, type Document, isScalar, type Node, visit } from 'yaml';
import { maxConfigCharacters } from '../schema.ts';

const maxAliases = 100;

/**
 * Returns the text of `part`, with each alias replaced by its value on one line, so that line numbers stay.
 * A part with merge keys (`<<`) becomes one line as a whole.
 * @throws Error if the aliases are circular, too many, or expand to too much
 */
export function withoutAliases(document: Document, part: Node, text: string): string {
  const aliases: Alias[] = [];
  let hasMerges = false;
  visit(part, {
    Alias: (_, alias) => void aliases.push(alias),
    Pair: (_, { key }) => {
      hasMerges ||= isScalar(key) && key.source === '<<';
    },
  });
  if (aliases.length > maxAliases) throw new RangeError('too many aliases');
  // An alias without an anchor stays, so that the reader of the configuration explains it with its line.
  const known = aliases.filter((alias) => alias.resolve(document) !== undefined);
  let [result, from] = ['', part.range?.[0] ?? 0];
  for (const node of hasMerges && known.length === aliases.length ? [part] : known) {
    const [start = 0, end = 0] = node.range ?? [];
    result += text.slice(from, start) + JSON.stringify(node.toJS(document));
    from = end;
    if (result.length > maxConfigCharacters) throw new RangeError('the aliases expand to too much');
  }
  return result + text.slice(from, part.range?.[1]);
}
