/**
 * Keeps the ids of removed nodes on disk. A spare has no copy of the datastore, but must know these ids as
 * soon as it starts.
 */

import path from 'node:path';
import * as z from 'zod';
import type { BackgroundFiles } from '../../base/files/background-files.ts';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { defineRecord } from '../../base/records/record.ts';
import { DenyList } from '../../peers/deny-list.ts';
import type { NodeId } from '../../raft/types.ts';

/** The datastore and the leader name the ids again. */
export const removedIdsRecord = defineRecord({
  title: 'the list of removed nodes',
  place: { file: 'removed.json' },
  version: 1,
  schema: z.array(z.string().regex(/^[0-9a-f]{16}$/)).readonly(),
  empty: [],
  whenDamaged: 'useEmpty',
});

export interface RemovedKeeper {
  readonly denied: DenyList;
  /** Adds ids from the datastore or from the leader. */
  learn(ids: readonly NodeId[]): void;
}

export function openRemovedKeeper(dataDirectory: string, files: BackgroundFiles): RemovedKeeper {
  const file = path.join(dataDirectory, 'removed.json');
  const denied = new DenyList(readIds(file));
  return {
    denied,
    learn: (ids) => {
      if (!denied.add(ids)) return;
      // The disk may be full. The ids are refused all the same, and after a restart the other members report
      // them again.
      files.write(file, `${removedIdsRecord.encode(denied.ids)}\n`).catch(() => undefined);
    },
  };
}

function readIds(file: string): NodeId[] {
  try {
    return removedIdsRecord.decode(readTextIfPresent(file)) as NodeId[];
  } catch {
    // A file that cannot be read must not stop the agent.
    return [];
  }
}
