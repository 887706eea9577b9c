/** Says in a pod's event why its volume is not mounted yet. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { replicationOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { StorageNode } from './copy-actor.ts';

export function explainWait(
  { name, hasQuorum }: Pick<StorageNode, 'name' | 'hasQuorum'>,
  volume: ApiObject | null,
): string {
  const replication = replicationOf(volume);
  if (!hasQuorum() || replication === null)
    return 'a replicated volume gets a writer only with a quorum: see "trivet status"';
  const { state, sentence, writer, copies } = replication;
  const own = copies.find(({ node }) => node === name);
  if (state === 'unavailable') return sentence;
  if (own === undefined)
    return `its copies are on ${copies.map(({ node }) => node).join(' and ')}: let the pod run there`;
  if (own.problem !== '') return `the copy on this node is unusable, because ${own.problem}`;
  if (writer !== null && writer !== name)
    return `${writer} still uses it, and a replicated volume has one writer: end the pods there`;
  return own.state === 'current' ? 'it is being prepared' : 'the copy on this node is not current yet';
}
