/**
 * Judges whether a version on trial is good, based on observations of the agent (a pure function). A problem
 * counts against the version only if the version could have caused it. An unreachable cluster may be the
 * network's fault: `contacts.ts` tells the two apart.
 */

import type { ClusterStatus } from '../../admin/protocol.ts';
import type { Contact } from './contacts.ts';

/** One observation of the agent. */
export interface HealthLook {
  /** Null if the agent does not answer. */
  readonly agent: {
    /** Seconds since the agent was started. */
    readonly uptimeSeconds: number;
    /** `waiting`: the machine has no cluster yet. */
    readonly state: ClusterStatus['self']['state'];
    readonly seesLeader: boolean;
    /** How many of the cluster's voters this node can reach, itself included. */
    readonly votersOnline: number;
    readonly voters: number;
    /** Why this version does not run the site, in full sentences. */
    readonly refusal?: string;
    readonly failingComponents?: readonly string[];
    readonly addons?: ClusterStatus['addonStates'];
  } | null;
  /** The number of network devices with a driver (`countNetworkDevices`). */
  readonly networkDevices: number;
}

/** The machine's state under the previous version; null if it was not recorded. */
export interface HealthBefore {
  readonly wasMember: boolean;
  readonly ranContainers?: boolean | undefined;
  /** The addons that worked. */
  readonly addons?: readonly string[] | undefined;
  /** Recorded only just before a planned restart. */
  readonly contacts?: readonly Contact[] | undefined;
  readonly networkDevices: number;
}

/** The agent's answer to `containers.check`. `off`: the configuration has switched containers off. */
export type ContainerCheck =
  { readonly kind: 'started' | 'off' } | { readonly kind: 'failed'; readonly problem: string };

/** An agent that has run this long without a restart has opened its data and its ports. */
export const stableSeconds = 15;

export type HealthVerdict =
  | { readonly kind: 'healthy'; readonly why: string }
  /** `why` is a clause that describes the problem. */
  | { readonly kind: 'unhealthy'; readonly why: string }
  /** The machine is not healthy, but nothing shows that this version is the cause. */
  | { readonly kind: 'notToBlame'; readonly why: string };

/**
 * Judges the machine from one observation. `judgeTrial` waits until the verdict is `healthy`. When the
 * time limit expires, it accepts `notToBlame` too.
 */
export function decideHealth(look: HealthLook, before: HealthBefore | null): HealthVerdict {
  const { agent, networkDevices } = look;
  if (agent === null) return unhealthy('the agent does not answer');
  if (agent.uptimeSeconds < stableSeconds) {
    return unhealthy(`the agent has not run for ${stableSeconds} s without a restart`);
  }
  const [failing] = agent.failingComponents ?? [];
  if (failing !== undefined) return unhealthy(`the agent’s component "${failing}" fails`);
  if (before !== null && before.networkDevices > 0 && networkDevices === 0) {
    return unhealthy('this version finds no network device, but the previous one did');
  }
  if (agent.state !== 'member') {
    return before?.wasMember === true
      ? unhealthy('the machine was a member of its cluster before the update, and is not a member now')
      : {
          kind: 'healthy',
          why: 'the agent runs, and there is no record that the machine was a member before the update',
        };
  }
  if (agent.seesLeader) return { kind: 'healthy', why: 'the agent runs and is in touch with its cluster' };
  const quorum = Math.floor(agent.voters / 2) + 1;
  if (agent.votersOnline >= quorum) {
    return unhealthy(
      `${agent.votersOnline} of ${agent.voters} voters can be reached, which is a quorum, but there is no leader`,
    );
  }
  const count = `${agent.votersOnline} of ${agent.voters} voters`;
  return {
    kind: 'notToBlame',
    why: `the agent runs, but only ${count} can be reached: the network or the other machines are down`,
  };
}

function unhealthy(why: string): HealthVerdict {
  return { kind: 'unhealthy', why };
}
