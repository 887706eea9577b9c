/**
 * The type of a component's `declaration.ts`, from which schemas, help, builder and manual are made. A
 * declaration is plain data that loads no library and none of the component's code, so any layer may read it.
 */
import type { Entries } from '../base/problems/entry.ts';

export interface Declaration {
  readonly name: string;
  /** The folder of its `start.ts`, below `runtime/components/`. Default: its name. */
  readonly folder?: string;
  /** Asked after each change of the settings. Default: always, and an addon while it is enabled. */
  readonly isEnabled?: (config: EnablingConfig) => boolean;
  /**
   * Whether a witness runs it, always without `lead`. Default: only if it is always enabled, because
   * operators and other nodes expect answers from those components.
   */
  readonly runsOnWitness?: boolean;
  /**
   * The lease that decides which node runs `lead`. Default: a lease of the component's own, which members
   * that lack the component never take. `workloads` is for components that must run on one node together.
   */
  readonly lease?: 'workloads';
  /**
   * Whether no pod needs it. After a boot, it then starts when the machine's first pods run, or when a
   * request or another component asks for it.
   */
  readonly startsAfterPods?: boolean;
  /** Whether its folder has a `methods.ts`. Its methods are refused while it does not run. */
  readonly hasMethods?: boolean;
  /**
   * Whether it needs nothing but its machine and a quorum, so that an update fails its trial if it keeps
   * waiting. Others may wait for the uplink or for a pod, and only their crashes count.
   */
  readonly isSelfContained?: boolean;
  /** The codes of the problems that it reports. */
  readonly problems?: Entries;
}

/** A part of `LiveConfig`, whose own type is made from the declarations. */
export interface EnablingConfig {
  readonly addons: Readonly<Record<string, { readonly enabled: boolean } | undefined>>;
  readonly cluster: { readonly address?: string | undefined };
  readonly node: { readonly witness?: boolean | undefined };
  readonly dataDirectory: string;
}

/** A component that users enable, with its settings and its needs on a machine. */
export interface Addon extends Declaration {
  /** One line without a full stop. It begins with a verb. */
  readonly summary: string;
  readonly settings: Readonly<Record<string, AddonSetting>>;
  /** The data that `disable --delete-data` deletes, as a noun phrase. Default: none. */
  readonly data?: string;
  /** A whole command line. */
  readonly example: string;
  readonly memory: MemoryNeed;
  /** Unless the configuration names this addon, it runs whenever that one is enabled. */
  readonly enabledBy?: string;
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
}

export type SettingValue = string | number | boolean | readonly string[];

export interface AddonSetting {
  /** The default also gives the type: text, a whole number, true or false, or a list of texts. */
  readonly default: SettingValue;
  /** Full sentences. */
  readonly meaning: string;
  /** The allowed texts. */
  readonly choices?: readonly string[];
  /** The smallest and the largest allowed number. */
  readonly range?: readonly [min: number, max: number];
  /**
   * Returns what is wrong with a value of the right type, as a clause such as "must be …"; otherwise null.
   */
  validate?(value: SettingValue): string | null;
  /** Returns the form in which a value of the right type is validated and stored. */
  normalise?(value: SettingValue): SettingValue;
}

export type SettingsOf<One extends Addon> = { readonly enabled: boolean } & {
  readonly [Name in keyof One['settings']]: Widened<One['settings'][Name]['default']>;
};

type Widened<Value> = Value extends boolean
  ? boolean
  : Value extends readonly unknown[]
    ? readonly string[]
    : Value extends number
      ? number
      : string;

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
   * Services, and closes them at its virtual IPs.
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
