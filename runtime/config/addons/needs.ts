/**
 * Describes what an addon needs from its machine. The values are in `runtime/components/NAME/needs.ts`. The
 * types are here, so that lower layers can take the values as arguments.
 */
import type { AddonName } from './list.ts';

export interface AddonNeeds {
  readonly memory: MemoryNeed;
  /** Unless the configuration names this addon, it runs whenever that one is enabled. */
  readonly enabledBy?: AddonName;
  /** The TCP ports on which every node listens at its own addresses. */
  readonly ports?: readonly AddonPort[];
  /** The programs that run outside of pods, by their Debian packages. Paths have no leading slash. */
  readonly programs?: Readonly<Record<string, readonly string[]>>;
  /** They become one container image. */
  readonly podPrograms?: PodPrograms;
  /** The kernel modules of every image. `isLoadedByUnit` keeps a recipe from loading one without options. */
  readonly modules?: readonly { readonly name: string; readonly isLoadedByUnit?: boolean }[];
  /** The files in the addon's folder `units/`. */
  readonly units?: readonly AddonUnit[];
  /** The files in the addon's folder `scripts/`. Images have them in `/usr/lib/trivet`. */
  readonly scripts?: readonly string[];
  /** The shell command that replaces the units in `trivet up`. Local nodes get `programs` only with it. */
  readonly localCommand?: string;
  /**
   * The components that need nothing but their machine and a quorum, so that an update fails its trial if
   * they keep waiting. Others may wait for the uplink or for a pod, and only their crashes count.
   */
  readonly selfContained?: readonly string[];
}

/** In MiB, without cache that the kernel can reclaim. docs/measured.md has the measurements. */
export interface MemoryNeed {
  readonly mebibytes: number;
  readonly remark: string;
  /** The requests of the part's own pods. */
  readonly requestedMebibytes?: number;
}

export interface AddonPort {
  /** The default, if the port has a setting. */
  readonly number: number;
  /** The addon's setting that changes the number. */
  readonly setting?: string;
  /** The columns "From" and "For" in the table of docs/requirements.md. */
  readonly from: string;
  readonly purpose: string;
  /**
   * Whether visitors use the port through a Service. The load balancer keeps the other ports free of
   * Services, and closes them with `managementPorts=closed`.
   */
  readonly isForVisitors?: boolean;
  /**
   * Makes `trivet up` and `trivet boot` forward a port of the computer to each node, or to the floating
   * address. `field` names that port in their reports.
   */
  readonly forward?: { readonly to: 'node' | 'floating'; readonly field: string };
}

export interface PodPrograms {
  /** The Debian packages of the programs and their libraries. Other dependencies are not used. */
  readonly packages: readonly string[];
  readonly programs: readonly string[];
}

export interface AddonUnit {
  readonly name: string;
  /** Null if another unit starts it. */
  readonly wantedBy: 'multi-user.target' | null;
  /** Makes `trivet install` write the unit on machines that run containers. Default: only images have it. */
  readonly install?: {
    /** Replacements for the parts that an ordinary Linux system lacks. */
    readonly changes?: readonly (readonly [text: string, replacement: string])[];
    /** Whether an upgrade of the installation leaves the unit running. */
    readonly keepsRunning?: boolean;
  };
}

/** Returns the number of a port under its addon's settings, which may be incomplete. */
export function portNumberOf(
  { number, setting }: AddonPort,
  settings: Readonly<Record<string, unknown>> | undefined,
): number {
  const value = setting === undefined ? undefined : settings?.[setting];
  return typeof value === 'number' ? value : number;
}
