/** Connects `member/upkeep.ts` to the state of this node. */

import { setTimeout } from '../../base/host/time.ts';
import type { Team } from '../../config/team.ts';
import { deriveSecretKeys } from '../../peers/secret.ts';
import { Upkeep } from '../member/upkeep.ts';
import type { CoreState } from './core-state.ts';

/** The agent waits this long before it stops, so that its last answer can still be sent. */
const restartMilliseconds = 300;

export function openUpkeep(node: CoreState, team: () => Team): Upkeep {
  const { config, fail } = node;
  return new Upkeep({
    clusterName: config.cluster.name,
    dataDirectory: config.dataDirectory,
    expectedNodes: config.cluster.expect,
    self: node.identity,
    member: () => node.member,
    team,
    secretKeys: (clusterName) => {
      const { secret } = config.cluster;
      if (secret !== undefined) return deriveSecretKeys(clusterName, secret);
      return clusterName === config.cluster.name ? (node.keys ?? node.member?.enrolmentKeys ?? null) : null;
    },
    closeMember: async () => {
      const member = node.member;
      node.member = null;
      await member?.close();
    },
    restart: (message) => setTimeout(() => fail(new Error(message)), restartMilliseconds),
  });
}
