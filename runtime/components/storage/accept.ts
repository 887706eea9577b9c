/** Answers `trivet volumes accept`: an operator chooses the copy with which a volume goes on. */

import type { ValidParams } from '../../admin/methods.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { Member } from '../../kubernetes/controllers/nodes/watch-nodes.ts';
import { planAcceptance } from './plan-acceptance.ts';
import { requireVolume } from './require-volume.ts';
import { originOf, withRecord } from './volume-object.ts';

export interface Acceptance {
  readonly isDone: boolean;
  readonly cluster: string;
  readonly sentences: readonly string[];
}

export interface AcceptOptions {
  readonly client: ApiClient;
  readonly cluster: { readonly id: string; readonly name: string };
  /** Null without a quorum. */
  readonly members: readonly Member[] | null;
}

export async function acceptCopy(
  options: AcceptOptions,
  params: ValidParams<'volumes.accept'>,
): Promise<Acceptance> {
  const { client, cluster, members } = options;
  const { namespace, claim, node, confirm } = params;
  const title = `${namespace}/${claim}`;
  if (members === null)
    throw new AdminRefusal(
      'unavailable',
      'Accepting a copy needs a quorum. If it is lost for good, use trivet recover first.',
    );
  const { volume, record } = await requireVolume(client, title);
  const origin = originOf(cluster.id, volume);
  const online = members.flatMap(({ name, isOnline }) => (isOnline ? name : []));
  const plan = planAcceptance({ record, origin, title, node, online });
  if (confirm === null) return { isDone: false, cluster: cluster.name, sentences: plan.warnings };
  if (confirm !== cluster.name)
    throw new AdminRefusal(
      'refused',
      `This cluster is named ${cluster.name}: confirm with that name. Nothing was changed.`,
    );
  try {
    await client.update<unknown>(resources.persistentVolumes, withRecord(volume, plan.record));
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'Conflict') return await acceptCopy(options, params);
    throw error;
  }
  return { isDone: true, cluster: cluster.name, sentences: [plan.outcome] };
}
