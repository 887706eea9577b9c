/**
 * Classifies commands by their effect on the size of the data. While space is short, only commands that make
 * the data larger are refused. Deletions, small changes of existing objects and the cluster's own records are
 * still accepted, so that a full cluster can be operated and emptied.
 */
import { decodeCommand } from './state-machine/command-codec.ts';
import type { Operation } from './state-machine/model.ts';
import { isOwnKey } from './state-machine/own-key-cache.ts';
import type { StateView } from './state-machine/reading.ts';

/** `keeps`: the command writes, but adds almost nothing. `frees`: it writes no value. */
export type Growth = 'grows' | 'keeps' | 'frees';

/**
 * How many bytes a change may add to a value and still count as `keeps`: enough for a deletion timestamp or a
 * status condition.
 */
const slackBytes = 1024;

/** Classifies an encoded command by its effect on `view`, the state to which it will be applied. */
export function growthOf(command: Uint8Array, view: Pick<StateView, 'get'>): Growth {
  const body = decodeCommand(command)?.body;
  if (body === undefined) return 'grows';
  if (body.kind === 'grantLease') return 'keeps';
  if (body.kind !== 'transaction') return 'frees';
  const puts = [...body.success, ...body.failure].flatMap(putsIn);
  if (puts.length === 0) return 'frees';
  const isLarger = ({ key, value, keepValue }: Put): boolean => {
    if (keepValue || isOwnKey(key)) return false;
    const present = view.get(key);
    return present === null || value.length > present.value.length + slackBytes;
  };
  return puts.some(isLarger) ? 'grows' : 'keeps';
}

type Put = Extract<Operation, { operation: 'put' }>;

function putsIn(operation: Operation): readonly Put[] {
  if (operation.operation === 'put') return [operation];
  if (operation.operation !== 'transaction') return [];
  return [...operation.success, ...operation.failure].flatMap(putsIn);
}
