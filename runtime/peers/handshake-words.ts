/**
 * Explains to a person why a TLS handshake between two machines failed. OpenSSL's own messages, such as "no
 * suitable signature algorithm" and "unknown ca", say what failed but not which side must be changed. Pure
 * functions.
 */

interface Words {
  readonly code: RegExp;
  /**
   * The message for the side that opened the connection. It completes "HOST:PORT …" and includes the
   * punctuation at the end.
   */
  readonly dialed?: string;
  /**
   * The reason, as logged by the side that accepted the connection. It begins with a verb that refers to the
   * other machine.
   */
  readonly accepted?: string;
}

const notTrivet =
  'is not a Trivet node, or its version is not compatible: another program may listen there. Is the port right (peers.port, default 7443)?';

const table: readonly Words[] = [
  {
    code: /UNKNOWN_CA|CERTIFICATE_UNKNOWN|BAD_CERTIFICATE|SELF_SIGNED/,
    dialed:
      'does not accept the certificate of this machine, because it knows another CA. It belongs to another cluster, or one of the two machines was removed from the cluster (run trivet status on both).',
    accepted:
      'does not know the CA of this node: it belongs to another cluster, was removed from this one, or is a program that was not given the cluster’s CA',
  },
  {
    code: /UNKNOWN_PSK_IDENTITY|PSK_IDENTITY_NOT_FOUND/,
    accepted:
      'wants to enrol with the secret of a cluster with another name, or with a token that this node does not know',
  },
  {
    code: /NO_APPLICATION_PROTOCOL/,
    dialed:
      'does not offer the requested service: it is another program, an older version of Trivet, or a node whose configuration names no operators.',
    accepted:
      'asks for a service that this node does not offer: it may be a browser, or an operator’s program while the configuration names no operators',
  },
  {
    code: /NO_SUITABLE_SIGNATURE_ALGORITHM/,
    accepted:
      'expects this machine to be a member of its cluster, but this machine has no certificate: if both are yours, this one was wiped or never joined (run trivet status on both)',
  },
  { code: /HTTP_REQUEST/, accepted: 'speaks HTTP, but this port is for peers' },
  {
    code: /NO_SHARED_CIPHER|UNSUPPORTED_PROTOCOL|PROTOCOL_VERSION/,
    dialed: notTrivet,
    accepted: 'speaks TLS, but not in the way Trivet nodes do',
  },
  {
    code: /WRONG_VERSION_NUMBER|PACKET_LENGTH|RECORD_LAYER|UNEXPECTED_MESSAGE/,
    dialed: notTrivet,
    accepted: 'does not speak TLS',
  },
  { code: /ECONNRESET|EPIPE/, accepted: 'closed the connection before it had identified itself' },
  { code: /HANDSHAKE_TIMEOUT/, accepted: 'did not identify itself in time' },
];

/** An alert that only says that the two sides have no common parameters. */
const nothingFits = /HANDSHAKE_FAILURE/;
const noMember =
  'has no certificate for members: it is not a member of a cluster (run trivet status there), or it is not a Trivet node.';

/**
 * Explains why a connection to another machine failed. The caller adds the address. Returns null if TLS is
 * not the reason.
 */
export function explainDialed(code: string, isEnrolment: boolean): string | null {
  if (nothingFits.test(code)) return isEnrolment ? notTrivet : noMember;
  const words = table.find((each) => each.dialed !== undefined && each.code.test(code))?.dialed;
  return words ?? (isTls(code) ? `aborted the TLS handshake (${plainCode(code)}).` : null);
}

/**
 * Explains why a connection from another machine was refused. The text begins with a verb that refers to the
 * other machine.
 */
export function explainAccepted(code: string): string {
  const words = table.find((each) => each.accepted !== undefined && each.code.test(code))?.accepted;
  return words ?? `aborted the TLS handshake (${plainCode(code)})`;
}

function isTls(code: string): boolean {
  return code.startsWith('ERR_SSL_') || code.startsWith('ERR_TLS_');
}

/** Shortens ERR_SSL_TLSV1_ALERT_INTERNAL_ERROR to "internal error", which a person can search for. */
function plainCode(code: string): string {
  const plain = code
    .replace(/^ERR_(SSL|TLS)_/, '')
    .replace(/^(TLSV1|SSLV3|SSL\/TLS)_ALERT_/, '')
    .replaceAll('_', ' ')
    .toLowerCase();
  return plain === '' ? 'no reason given' : plain;
}
