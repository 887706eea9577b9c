/** The parts of a node that the files of this folder use. Tests replace them. */

import { resources } from '../../../kubernetes/client/object-ref.ts';
import type { Member } from '../../../kubernetes/controllers/nodes/watch-nodes.ts';
import type { TrashContext } from '../../../kubernetes/node/volumes/trash.ts';
import type { ComponentContext } from '../../component.ts';
import type { CallName, CallParams, CallResult } from '../../runner/call-table.ts';
import type { diskCalls } from './calls.ts';

export interface DiskNode extends TrashContext, Pick<ComponentContext, 'client' | 'clock' | 'signal'> {
  readonly name: string;
  readonly clusterName: string;
  readonly trashDays: number;
  readonly kubeletDirectory: string;
  /** Null without a quorum. */
  readonly members: readonly Member[] | null;
  /** Sends one of the calls of `keep-disks.ts` to a member. */
  readonly call: <Name extends CallName<typeof diskCalls>>(
    node: string,
    call: Name,
    params: CallParams<typeof diskCalls, Name>,
  ) => Promise<CallResult<typeof diskCalls, Name>>;
}

export const allVolumes = { ...resources.persistentVolumes, namespace: '' };
