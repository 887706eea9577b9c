/** The nodes of a syntax tree, and the format of error messages with positions. Pure. */
import type { Value } from './values.ts';

export type Node =
  | (Positioned & { readonly op: 'literal'; readonly value: Value })
  | (Positioned & { readonly op: 'name'; readonly name: string })
  /** `isTest` is true for `has(…)`, `isOptional` for `.?`. */
  | (Positioned & {
      readonly op: 'select';
      readonly operand: Node;
      readonly field: string;
      readonly isTest: boolean;
      readonly isOptional: boolean;
    })
  | (Positioned & {
      readonly op: 'index';
      readonly operand: Node;
      readonly index: Node;
      readonly isOptional: boolean;
    })
  | (Positioned & {
      readonly op: 'call';
      readonly name: string;
      readonly target: Node | null;
      readonly args: readonly Node[];
    })
  | (Positioned & { readonly op: 'list'; readonly items: readonly OptionalNode[] })
  | (Positioned & {
      readonly op: 'map';
      /** The name before the braces, as in `Object{…}`. The keys are then the names of fields. */
      readonly struct?: string | undefined;
      readonly entries: readonly (OptionalNode & { readonly key: Node })[];
    })
  | (Positioned & { readonly op: 'and' | 'or'; readonly operands: readonly Node[] })
  | (Positioned & { readonly op: 'if'; readonly test: Node; readonly then: Node; readonly otherwise: Node })
  | (Positioned & {
      readonly op: 'fold';
      readonly macro: FoldMacro;
      readonly range: Node;
      /** One or two loop variables. With two, the first is the index or key, and the second is the item. */
      readonly names: readonly string[];
      readonly filter: Node | null;
      readonly body: Node;
    })
  | (Positioned & {
      readonly op: 'optionalMap';
      readonly isFlat: boolean;
      readonly target: Node;
      readonly name: string;
      readonly body: Node;
    });

export type FoldMacro =
  'all' | 'exists' | 'existsOne' | 'map' | 'filter' | 'sortBy' | 'transformMap' | 'transformMapEntry';

export interface OptionalNode {
  readonly value: Node;
  readonly isOptional: boolean;
}

interface Positioned {
  /** The offset in the text at which the node begins, or at which its operator is. */
  readonly at: number;
  /** The number of levels of the tree from this node down. */
  readonly depth: number;
}

/** The text is not a valid expression. */
export class SyntaxFault extends Error {
  override readonly name = 'SyntaxFault';
  readonly at: number;

  constructor(at: number, message: string) {
    super(message);
    this.at = at;
  }
}

/** Adds the line of the expression, and a caret below the position of the error, as cel-go does. */
export function formatFault(text: string, at: number, message: string): string {
  const before = text.slice(0, at).split('\n');
  const line = text.split('\n')[before.length - 1] ?? '';
  const column = (before.at(-1) as string).length;
  const shown = line.replaceAll('\t', ' ');
  return `ERROR: <input>:${before.length}:${column + 1}: ${message}\n | ${shown}\n | ${'.'.repeat(column)}^`;
}

/** The text of a chain such as `a.b.c`; null for any other tree. */
export function qualifiedName(node: Node): string | null {
  if (node.op === 'name') return node.name;
  if (node.op !== 'select' || node.isTest || node.isOptional) return null;
  const before = qualifiedName(node.operand);
  return before === null ? null : `${before}.${node.field}`;
}
