/** Answers `trivet volumes compare`. The nodes do the work, so it goes on when the command has ended. */

import type { ValidParams } from '../../admin/methods.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { messageOf } from '../../base/message-of.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { VolumeRecord } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { blockBytes, canCompare, comparisonOf, explainDifferences, withComparison } from './comparison.ts';
import { requireVolume } from './require-volume.ts';
import { withRecord } from './volume-object.ts';

export interface ComparisonAnswer {
  /** Null when the comparison has ended. */
  readonly percent: number | null;
  readonly differingBlocks: number;
  readonly sentence: string;
}

export interface CompareOptions {
  readonly client: ApiClient;
  readonly hasQuorum: boolean;
  /** Rejects if the node cannot compare its copy now. */
  readonly probe: (node: string, volume: string) => Promise<unknown>;
}

export async function compareCopies(
  options: CompareOptions,
  params: ValidParams<'volumes.compare'>,
): Promise<ComparisonAnswer> {
  const { client, hasQuorum, probe } = options;
  const { namespace, claim, begin } = params;
  const title = `${namespace}/${claim}`;
  if (!hasQuorum)
    throw new AdminRefusal('unavailable', 'Comparing copies needs a quorum: see trivet status.');
  const { volume, record } = await requireVolume(client, title);
  const isRunning = comparisonOf(record).progress !== null;
  if (!canCompare(record))
    throw new AdminRefusal(
      'refused',
      `${title} does not have two usable copies with data: see trivet volumes.`,
    );
  if (!begin && !isRunning && comparisonOf(record).endedAt !== null) return answerOf(record, title);
  for (const { node } of record.copies)
    await probe(node, volume.metadata.name ?? '').catch((error: unknown) => {
      throw new AdminRefusal('refused', `${node} cannot compare its copy of ${title}. ${messageOf(error)}`);
    });
  if (isRunning) return answerOf(record, title);
  const begun = withComparison(record, { progress: { next: 0, differing: 0 } });
  try {
    await client.update<unknown>(resources.persistentVolumes, withRecord(volume, begun));
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'Conflict') return await compareCopies(options, params);
    throw error;
  }
  return answerOf(begun, title);
}

function answerOf(record: VolumeRecord, title: string): ComparisonAnswer {
  const { progress, differing } = comparisonOf(record);
  if (progress === null) {
    const sentence = explainDifferences(record, title) || `The copies of ${title} are equal.`;
    return { percent: null, differingBlocks: differing, sentence };
  }
  const percent = Math.floor((100 * progress.next * blockBytes) / record.fileSystemBytes);
  const sentence = `The copies of ${title} are being compared: ${percent} %. This goes on if you press Ctrl-C.`;
  return { percent, differingBlocks: progress.differing, sentence };
}
