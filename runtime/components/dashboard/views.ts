/** The answers that the node sends to the page. A part is null if the user may not see it. */

import type { Problem } from '../../base/problems/problem.ts';
import type { SinglePoints } from '../problems/describe-point.ts';
import type { State } from '../site-copy/state.ts';
import type { Room } from '../volumes/volume-room.ts';
import type { VolumeView } from '../volumes/volume-view.ts';

export interface SiteView {
  readonly cluster: string;
  /** The node that answers. */
  readonly node: string;
  readonly user: string;
  /** The cluster's time in milliseconds since 1970. Ages are counted from it, not from the phone's clock. */
  readonly now: number;
  readonly hasQuorum: boolean;
  /** False if the node could not read the cluster's objects. */
  readonly hasCopy: boolean;
  /** Whether the user's rights hide some of the site's problems. */
  readonly isRestricted: boolean;
  readonly hasMonitoring: boolean;
  readonly survives: number | null;
  /** The time of the last complete backup. Null if it is unknown, or if the user may see nothing. */
  readonly backup: number | 'off' | 'none' | null;
  /** Null with one machine, without a quorum, and for users who see only a part of the site. */
  readonly singlePoints: SinglePoints | null;
  readonly problems: readonly Problem[];
  readonly machines: readonly MachineView[] | null;
  readonly applications: readonly ApplicationView[];
  readonly volumes: readonly VolumeView[];
  readonly maySeeSystem: boolean;
}

export interface Load {
  /** The busy share of all cores, from 0 to 1. Null until there are two measurements. */
  readonly processor: number | null;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly usedMemoryBytes: number;
  readonly diskBytes: number;
  readonly usedDiskBytes: number;
  readonly celsius: number | null;
  readonly uptimeSeconds: number;
}

export interface MachineView {
  readonly name: string;
  readonly state: State;
  readonly isOnline: boolean;
  readonly role: 'leader' | 'voter' | 'standby' | 'spare';
  readonly address: string;
  readonly version: string;
  readonly failureDomain: string | null;
  readonly load: Load | null;
}

export interface ApplicationName {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

export interface ApplicationView extends ApplicationName {
  readonly state: State;
  /** Such as "2 of 3 ready". */
  readonly summary: string;
  readonly restarts: number;
  readonly nodes: readonly string[];
  /** Where visitors reach it, each as a URL or as `HOST:PORT`. */
  readonly pages?: readonly string[];
}

export interface Usage {
  readonly cores: number;
  readonly memoryBytes: number;
}

export interface ContainerView {
  readonly name: string;
  readonly image: string;
  /** Why it has failed, as a sentence. Missing if it has not. */
  readonly failure?: string;
}

export interface PodView {
  readonly name: string;
  readonly state: State;
  readonly node: string;
  readonly restarts: number;
  readonly created: string;
  readonly containers: readonly ContainerView[];
  readonly usage: Usage | null;
}

export interface EventView {
  readonly isWarning: boolean;
  readonly reason: string;
  readonly message: string;
  readonly object: string;
  readonly count: number;
  readonly time: string;
}

export interface ApplicationDetails {
  readonly labels: Readonly<Record<string, string>>;
  /** Sentences on whose manifests restore it; '' if none do. */
  readonly owner: string;
  readonly pods: readonly PodView[];
  readonly events: readonly EventView[] | null;
}

/** By `NAMESPACE/NAME` of the claims. */
export type VolumeUse = Readonly<Record<string, Room>>;

export interface SystemView {
  readonly addons: readonly {
    readonly name: string;
    readonly summary: string;
    readonly state: State;
    readonly lines: readonly string[];
    readonly command: string;
  }[];
  readonly updates: {
    readonly lines: readonly string[];
    readonly command: string;
    readonly machines: readonly { readonly name: string; readonly text: string; readonly state: State }[];
  };
}

export interface Series {
  readonly name: string;
  /** Seconds since 1970, in rising order, and the value. */
  readonly points: readonly (readonly [number, number])[];
}

export interface Graph {
  readonly title: string;
  readonly unit: 'share' | 'bytes' | 'cores' | 'celsius';
  readonly stepSeconds: number;
  readonly series: readonly Series[];
}

export const graphHours = [1, 24, 168] as const;
