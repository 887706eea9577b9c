/** The answers of an agent whose machine does not know its cluster yet. They tell the user what to do. */

import { dispatch } from '../admin/methods.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import { AdminRefusal, localCall } from '../admin/server.ts';
import { os } from '../base/host/system.ts';
import { clusterMethods } from '../cluster/methods.ts';
import type { LoadedConfig } from '../config/load.ts';
import { describeNode } from './administration/node-info.ts';

/** Says what is missing and what to do, for the console and for `status`. */
export function explainWaiting({ layers, config }: Pick<LoadedConfig, 'layers' | 'config'>): string {
  const boot = layers.find(({ name }) => name === 'bootPartition');
  const place =
    boot === undefined
      ? 'the configuration'
      : `trivet.yaml on the boot partition of its disk (here ${boot.place}), the user data of its cloud, or a disk with the label CIDATA`;
  const found = layers.flatMap(describeFound);
  const from =
    config.operators.length === 0
      ? ''
      : " or on an operator's computer (--server and this machine's address)";
  const there = found.length === 0 ? '' : ` (now: ${found.join('; ')})`;
  return `This machine belongs to no cluster yet: ${place} must say "cluster: { name: NAME, secret: SECRET }"${there}. Write this from another computer, and start this machine again. Or make it join with a token that the cluster has created (trivet token create): trivet join ADDRESS --token TOKEN, on this machine${from}`;
}

/** Describes the configuration that the machine already has, and why it is not enough. */
function describeFound({
  name,
  place,
  serves,
  problem,
  note,
  keep,
}: LoadedConfig['layers'][number]): string[] {
  if (name !== 'bootPartition' && name !== 'platform' && name !== 'credential') return [];
  if (problem !== null) return [problem];
  if (serves === 'now') return [`${place} exists, but does not name a cluster`];
  // `keep` is null if the cloud was asked and has no configuration. Mention the cloud only in this case.
  return name === 'platform' && keep === null ? [`the ${place} ${note}`] : [];
}

/** Answers requests while there is no core thread. Throws `AdminRefusal` if a method needs the core. */
export async function answerWaiting(
  loaded: LoadedConfig,
  method: string,
  reason = explainWaiting(loaded),
): Promise<unknown> {
  const handlers = clusterMethods.serveSome({
    ping: () => ({}),
    status: () => waitingStatus(loaded, undefined, reason),
    'node.info': () => describeNode({ id: '', name: nameOf(loaded) }),
  });
  const answer = dispatch(handlers, localCall(method));
  if (answer === null) throw new AdminRefusal('waiting', reason);
  return answer;
}

/** @param fingerprint the fingerprint of the key with which the machine identifies itself to operators */
export function waitingStatus(
  loaded: LoadedConfig,
  fingerprint: string | undefined,
  reason = explainWaiting(loaded),
): ClusterStatus {
  return {
    clusterName: 'none',
    clusterId: null,
    highAvailability: false,
    survives: 0,
    reason,
    leader: null,
    revision: 0,
    nodes: [],
    warnings: [],
    self: { id: '', name: nameOf(loaded), ...(fingerprint && { fingerprint }), state: 'waiting' },
  };
}

function nameOf({ config }: LoadedConfig): string {
  return config.node.name ?? os.hostname();
}
