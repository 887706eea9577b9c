/** The requests by which a whole site is shut down. */

/** The path of the Kubernetes API. RBAC grants it as a `nonResourceURL`, with the verb `post`. */
export const shutdownPath = '/trivet/shutdown';

export interface MachineOutcome {
  readonly name: string;
  /**
   * `ready`: it has answered, and can switch itself off. `off`: it is shutting down. `unable`: it runs no
   * image.
   */
  readonly state: 'ready' | 'off' | 'unreachable' | 'unable';
}

export interface SiteShutdown {
  readonly isDone: boolean;
  readonly cluster: string;
  readonly machines: readonly MachineOutcome[];
  readonly sentences: readonly string[];
}

declare module './methods.ts' {
  interface AdminMethods {
    /** Without `confirm`, it only says what it would do. With `isUrgent`, pods get only a few seconds. */
    'site.shutdown': { params: { confirm: string | null; isUrgent?: boolean }; result: SiteShutdown };
    /** The part of `site.shutdown` that needs the peer port. Null asks all members, and changes nothing. */
    'members.shutdown': { params: { names: readonly string[] | null }; result: readonly MachineOutcome[] };
  }
}
