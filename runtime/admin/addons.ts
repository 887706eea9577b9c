/** The answer to `addons`. */

export interface AddonStatus {
  readonly name: string;
  /** `degraded`: it runs, and has problems. `waiting`: it cannot work yet on at least one node. */
  readonly state: 'disabled' | 'starting' | 'waiting' | 'running' | 'degraded' | 'stopping';
  readonly settings: Readonly<Record<string, unknown>>;
  /** Full sentences that say what the addon waits for, and what is wrong. */
  readonly problems: readonly string[];
  /** Facts such as the addresses in use, one line each. */
  readonly details: readonly string[];
}

export interface AddonsAnswer {
  readonly addons: readonly AddonStatus[];
  /** Full sentences about the nodes whose state is unknown. */
  readonly warnings: readonly string[];
}
