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
