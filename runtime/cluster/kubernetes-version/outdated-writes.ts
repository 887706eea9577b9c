/**
 * Decides what a member may write if its protocol is too old (`base/protocol.ts`). It would drop new
 * fields of objects, and as the leader of controllers it would stop them. It may write only its own Node,
 * because it takes part in updates through that object. Pure.
 */
import { decodeCommand } from '../../datastore/state-machine/command-codec.ts';
import type { Operation } from '../../datastore/state-machine/model.ts';
import { ownPrefix } from '../own-records.ts';

const closedPrefixes = ['/registry/', `${ownPrefix}leaders/`];

export function mayOutdatedWrite(command: Uint8Array, nodeName: string): boolean {
  const body = decodeCommand(command)?.body;
  const own = [`/registry/minions/${nodeName}`, `/registry/leases/kube-node-lease/${nodeName}`];
  const isAllowed = (one: Operation): boolean => {
    if (one.operation === 'range') return true;
    if (one.operation === 'transaction') return [...one.success, ...one.failure].every(isAllowed);
    const key = Buffer.from(one.key).toString('latin1');
    return own.includes(key) || !closedPrefixes.some((prefix) => key.startsWith(prefix));
  };
  return body?.kind !== 'transaction' || [...body.success, ...body.failure].every(isAllowed);
}
