/** The objects and functions that `pod-actor.ts` needs to carry out the plans of pods. */

import type { AskHelper } from '../../../base/helper.ts';
import type { Pod, Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Machine } from '../container/resources.ts';
import type { GrantDevices } from '../devices/device-grant.ts';
import type { CriClient } from '../engine/cri-client.ts';
import type { TellEvent } from '../events.ts';
import type { ContainerEnds } from '../hooks/end-containers.ts';
import type { StartHooks } from '../hooks/start-hooks.ts';
import type { Images } from '../images/provide-image.ts';
import type { PluginGate } from '../network/plugin-gate.ts';
import type { PolicyGate } from '../network/policy-gate.ts';
import type { MemoryCeilings } from '../pressure/memory-ceilings.ts';
import type { PodSizes } from '../resize/pod-sizes.ts';
import type { VolumeSources } from '../volumes/follow-sources.ts';
import type { ImageVolumes } from '../volumes/image-volumes.ts';
import type { PodVolumes } from '../volumes/pod-volumes.ts';
import type { ExitCodes } from './exit-codes.ts';
import type { PodDirectories } from './paths.ts';
import type { PodEngine } from './pod-engine.ts';
import type { Semaphore } from './semaphore.ts';
import type { ShimGroups } from './shim-groups.ts';
import type { StartSources } from './start-sources.ts';

export interface PodActorParts {
  readonly engine: CriClient;
  /** For containerd's own API. */
  readonly engineSocket: string;
  readonly podEngine: PodEngine;
  readonly exits: ExitCodes;
  readonly api: ApiClient;
  readonly startSources: StartSources;
  readonly sources: VolumeSources;
  readonly sizes: PodSizes;
  readonly imageVolumes: ImageVolumes;
  readonly volumes: PodVolumes;
  /** Null without cgroups v2. */
  readonly ceilings: MemoryCeilings | null;
  readonly tell: TellEvent;
  readonly directories: PodDirectories;
  readonly ask: AskHelper;
  readonly services: () => readonly Service[];
  /** The pods of this node that have not ended. */
  readonly pods: () => readonly Pod[];
  readonly ends: ContainerEnds;
  readonly startHooks: StartHooks;
  readonly shims: ShimGroups;
  readonly images: Images;
  readonly pluginGate?: PluginGate | undefined;
  readonly policyGate?: PolicyGate | undefined;
  readonly grantDevices: GrantDevices | undefined;
  /** Limits how many sandboxes and containers start at the same time. */
  readonly startLimit: Semaphore;
  /** Limits how many sandboxes stop at the same time. */
  readonly stopLimit: Semaphore;
  readonly node: () => {
    readonly hostAddresses: readonly string[];
    readonly allocatable: Readonly<Record<string, string>>;
    readonly machine: Machine;
    /** The address of the cluster's DNS server. */
    readonly dnsAddress: string;
    readonly timeZone?: string | undefined;
  };
}
