/** The request by which `trivet dashboard` gets sign-in links from a node. */

export interface DashboardLinks {
  readonly node: string;
  readonly user: string;
  /** Set if RBAC lets the user see nothing. */
  readonly hasNoRights?: boolean;
  /** Each works once: one is for the browser of this computer, and the other one is printed. */
  readonly tokens: readonly [string, string];
  readonly expiresInSeconds: number;
  /** The node's own address. */
  readonly host: string;
  readonly port: number;
  /** HOST or HOST:PORT from the ConfigMap `addressesName`; '' if it has none for this node. */
  readonly published: string;
  /** The setting `cluster.address`, or ''. */
  readonly floating: string;
  /** The host by which a client of the Kubernetes API has reached the node. */
  readonly askedHost?: string | undefined;
  /** SHA-256 of the page's certificate, as browsers show it. */
  readonly fingerprint: string;
  readonly issuer: 'site' | 'user' | 'temporary';
}

/** Any authenticated user of the Kubernetes API gets links for themselves with a POST to this path. */
export const linksPath = '/trivet/dashboard/links';

/** The ConfigMap with the addresses at which browsers reach nodes, by the nodes' names. */
export const addressesName = { namespace: 'kube-system', name: 'trivet-dashboard' } as const;
