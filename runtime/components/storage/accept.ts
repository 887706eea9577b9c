/** Answers `trivet volumes accept`: an operator declares a copy current that may lack the newest writes. */
import * as z from 'zod';
import { checkParams } from '../../admin/check-params.ts';
import { AdminRefusal } from '../../admin/server.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { Member } from '../../kubernetes/controllers/nodes/watch-nodes.ts';
import {
  type Copy,
  recordOf,
  type VolumeRecord,
} from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { usableCopies, withAccepted } from './arbiter.ts';
import { isReleased } from './leader/site.ts';
import { originOf, titleOf, withRecord } from './volume-object.ts';

const schema = z.object({
  namespace: z.string(),
  claim: z.string(),
  node: z.string(),
  confirm: z.string().nullable(),
});

declare module '../../admin/methods.ts' {
  interface AdminMethods {
    'volumes.accept': { params: z.infer<typeof schema>; result: Acceptance };
  }
}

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
  params: Readonly<Record<string, unknown>>,
): Promise<Acceptance> {
  const { client, cluster, members } = options;
  const { namespace, claim, node, confirm } = checkParams(schema, params);
  const title = `${namespace}/${claim}`;
  if (members === null)
    throw new AdminRefusal(
      'unavailable',
      'Accepting a copy needs a quorum. If it is lost for good, use trivet recover first.',
    );
  const volume = await findVolume(client, title);
  const record = recordOf(volume);
  if (volume === null || record === null)
    throw new AdminRefusal('notFound', `The claim ${title} has no replicated volume: see trivet volumes.`);
  const origin = originOf(cluster.id, volume);
  const online = members.flatMap(({ name, isOnline }) => (isOnline ? name : []));
  const good = record.origin === origin && usableCopies(record).find((copy) => online.includes(copy.node));
  if (good)
    throw new AdminRefusal(
      'refused',
      `${title} has a current copy on ${good.node}, so there is nothing to accept.`,
    );
  const copy = requireAcceptable(record, node, online);
  const others = record.copies.flatMap((one) => (one.node === node ? [] : one.node)).join(' and ');
  const sentences = [
    `The copy of ${title} on ${node} may lack the newest writes. The application then finds older data.`,
    `Any newer data on ${others || 'other machines'} is lost, also if that machine returns. Make sure that it is switched off.`,
  ];
  if (confirm === null) return { isDone: false, cluster: cluster.name, sentences };
  if (confirm !== cluster.name)
    throw new AdminRefusal(
      'refused',
      `This cluster is named ${cluster.name}: confirm with that name. Nothing was changed.`,
    );
  try {
    await client.update<unknown>(
      resources.persistentVolumes,
      withRecord(volume, withAccepted(record, copy, origin)),
    );
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'Conflict') return await acceptCopy(options, params);
    throw error;
  }
  return {
    isDone: true,
    cluster: cluster.name,
    sentences: [`The copy of ${title} on ${node} is now the current one.`],
  };
}

async function findVolume(client: ApiClient, title: string): Promise<ApiObject | null> {
  const { items } = await client.list({ ...resources.persistentVolumes, namespace: '' });
  const named = items.filter((volume) => titleOf(volume) === title);
  return named.find((volume) => !isReleased(volume)) ?? named[0] ?? null;
}

function requireAcceptable({ copies, retired }: VolumeRecord, node: string, online: readonly string[]): Copy {
  const all = retired === null ? copies : [...copies, retired];
  const copy = all.find((one) => one.node === node);
  const refusal = (sentence: string) => new AdminRefusal('refused', sentence);
  if (copy === undefined)
    throw refusal(`${node} has no copy. Choose ${all.map((one) => one.node).join(' or ')}.`);
  if (!online.includes(node)) throw refusal(`${node} is offline: start it first.`);
  if (copy.problem !== '') throw refusal(`The copy on ${node} is unusable: ${copy.problem}.`);
  if (copy.state !== 'outdated')
    throw refusal(
      `${node} has reported no complete copy. If that stays so, restore the claim from a backup.`,
    );
  return copy;
}
