/** Finds the node that an operator means. */
import { RpcError } from '../peers/rpc.ts';
import type { NodeId } from '../raft/types.ts';

interface Named {
  readonly id: NodeId;
  readonly name: string;
}

/**
 * Parts of the error message. `none` starts the message if no node matches. `known` introduces the list of
 * nodes.
 */
export interface Words {
  readonly none: string;
  readonly known: string;
}

/**
 * Returns the node whose name or id is `text`. If there is none, a `text` of at least 4 lower-case
 * hexadecimal digits also matches an id that begins with it. Throws `RpcError` with a list of the nodes if no
 * node or several nodes match.
 */
export function findNode<Known extends Named>(nodes: readonly Known[], text: string, words: Words): Known {
  const exact = nodes.filter(({ id, name }) => id === text || name === text);
  const found =
    exact.length > 0 ? exact : nodes.filter(({ id }) => /^[0-9a-f]{4,}$/.test(text) && id.startsWith(text));
  if (found.length === 1) return found[0]!;
  const list = nodes.map(({ name, id }) => `${name} (${id})`).join(', ') || 'none';
  const problem =
    found.length === 0 ? `${words.none} "${text}"` : `"${text}" matches several nodes: give the id`;
  throw new RpcError('unknownNode', `${problem}. ${words.known}: ${list}.`);
}
