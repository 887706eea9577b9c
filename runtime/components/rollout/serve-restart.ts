/** Answers the service that has installed an operator's update, and now wants to restart the machine. */

import type { ValidParams } from '../../admin/methods.ts';
import type { RestartAnswer } from '../../admin/updates.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { RolloutMember } from '../nodes/rollout-cluster.ts';
import { findOnlyCopies } from '../storage/incomplete-volumes.ts';
import type { RolloutRules } from './observation.ts';
import { planRestart } from './plan-restart.ts';
import { retryVersions } from './requests.ts';
import { machineOf } from './run-rollout.ts';
import { changeStored } from './stored-state.ts';

export interface RestartSite {
  readonly client: ApiClient;
  readonly node: string;
  readonly members: readonly RolloutMember[];
  readonly rules: RolloutRules;
}

/** Rejects with an `ApiError` if the API does not answer. */
export async function serveRestart(
  { client, node, members, rules }: RestartSite,
  request: ValidParams<'update.restart'>,
): Promise<RestartAnswer> {
  const { machines, onlyCopies } = await readMachines(client, members);
  const name = machines.find((one) => one.name === node)?.system?.name ?? '';
  if (request.retry) await retryVersions(client, { name, version: request.version });
  const seen = { ...request, node, machines, rules, onlyCopies };
  let answer: RestartAnswer = { kind: 'now' };
  await changeStored(client, (stored) => {
    const { state, ...planned } = planRestart({ ...seen, ...stored });
    answer = planned;
    return state ? { state, text: planned.kind === 'wait' ? planned.text : stored.text } : {};
  });
  return answer;
}

/** Reads what `findLoss` needs, on any node. */
export async function readMachines(client: ApiClient, members: readonly RolloutMember[]) {
  const nodes = await client.list({ ...resources.nodes, namespace: '' });
  const volumes = await client.list({ ...resources.persistentVolumes, namespace: '' });
  const machines = members.map((member) =>
    machineOf(member, nodes.items.find(({ metadata }) => metadata.name === member.name) ?? null),
  );
  return { machines, onlyCopies: findOnlyCopies(volumes.items, members) };
}
