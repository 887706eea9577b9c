/** With whom a pod has talked since it was scheduled. `manifests/trial/data/` asks for it. */

export interface Contacts {
  /** Whether it has accepted a connection. Probes and its own containers do not count. */
  readonly wasCalled: boolean;
  /** The addresses that have answered it, behind any Service. The cluster's DNS does not count. */
  readonly called: readonly string[];
}
