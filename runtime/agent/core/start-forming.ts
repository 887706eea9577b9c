/** Connects cluster formation to the configuration and the state of this node. */

import { systemVersion } from '../../base/version.ts';
import type { EnrolAnswer } from '../../cluster/enrolment/enrolment.ts';
import type { FormingOptions } from '../../cluster/forming/forming.ts';
import { Forming } from '../../cluster/forming/forming.ts';
import { type Membership, saveMembership } from '../../cluster/members/membership.ts';
import { readPredecessors } from '../../cluster/members/roster.ts';
import type { BlankUpdate } from '../../components/rollout/blank/blank-update.ts';
import { readImageFactsIfValid } from '../../machine/updates/device.ts';
import type { PeerPort } from '../../peers/listener.ts';
import { parseToken } from '../../peers/token.ts';
import { objectToFounding } from './admission-settings.ts';
import type { CoreState } from './core-state.ts';
import type { Succession } from './succession.ts';

export interface FormingParts {
  /** Null on a blank node. */
  readonly clusterId: string | null;
  readonly port: PeerPort;
  readonly succession: Succession;
  readonly becomeMember: (membership: Membership, members: EnrolAnswer['members']) => Promise<void>;
}

export function startForming(
  node: CoreState,
  { clusterId, port, succession, becomeMember }: FormingParts,
): Forming {
  const token = parseToken(node.config.cluster.token ?? '');
  const { mdns, addresses, domain } = node.config.discovery;
  let update: Promise<BlankUpdate> | undefined;
  const options: FormingOptions = {
    ...node,
    clusterName: node.config.cluster.name,
    expect: node.config.cluster.expect,
    discovers: mdns || addresses.length > 0 || domain !== undefined,
    objection: objectToFounding(token !== null, node.config.dataDirectory),

    pinnedCa: token?.caHash ?? null,

    version: systemVersion,
    port: () => port.port,
    keys: () => node.provedKeys(),

    onMember: async (membership, members) => {
      saveMembership(node.config.dataDirectory, node.config.cluster.name, membership);
      await becomeMember(membership, members).catch((error: unknown) => node.fail(error));
    },
    updateFirst: async (members) => {
      if (readImageFactsIfValid() === null) return { isWaiting: false, text: '' };
      update ??= import('../../components/rollout/blank/real-blank.ts').then(({ openBlankUpdate }) =>
        openBlankUpdate(node.config, node.log),
      );
      return (await update).step(members);
    },
    charter: () => node.member?.charter() ?? null,
    predecessors: () => (node.member === null ? [] : readPredecessors(node.member.view)),
    onSuperseded: (successor, charter) => succession.follow(successor, charter),
  };
  return new Forming(options, clusterId);
}
