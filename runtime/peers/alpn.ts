/**
 * The protocols on the peer port. ALPN (RFC 7301) names the protocol in the TLS handshake, before the first
 * message is read.
 */

export const alpn = {
  /** Consensus messages in one direction. On this connection, the receiver sends only keep-alive messages. */
  raft: 'trivet-raft/1',
  /** Requests and responses between members: forwarding, reports, snapshots. */
  rpc: 'trivet-rpc/1',
  /**
   * Requests and responses with a machine that has authenticated by TLS-PSK, with the enrolment secret or a
   * token.
   */
  enrolment: 'trivet-enrol/1',
  /** Requests and responses with a client that has authenticated with an operator's key. */
  operator: 'trivet-operator/1',
  /** The administration protocol (`admin/protocol.ts`), for operators. */
  administration: 'trivet-admin/1',
  /**
   * An operator's update file, which the machine reads piece by piece (`machine/updates/offered-update.ts`).
   */
  update: 'trivet-update/1',
  /** An operator's TLS connection to this machine's Kubernetes API, whose own port may be out of reach. */
  api: 'trivet-api/1',
} as const;

/** The protocols that only operators can use. */
export const operatorProtocols: readonly string[] = [
  alpn.operator,
  alpn.administration,
  alpn.update,
  alpn.api,
];

export type AlpnProtocol = (typeof alpn)[keyof typeof alpn];
