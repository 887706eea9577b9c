/**
 * The certificates of machines that were admitted in the last ten minutes. If signing takes long, the
 * applicant may give up before the answer arrives. Its next attempt then gets the certificate that the first
 * attempt requested.
 */

import { monotonicNow } from '../../base/host/time.ts';
import type { NodeId } from '../../raft/types.ts';

const keptMilliseconds = 600_000;

interface Issued {
  /**
   * The cluster's CAs when the certificate was requested, in PEM. If they have changed since, a new
   * certificate is issued.
   */
  readonly authority: string;
  readonly at: number;
  readonly certificate: Promise<string>;
}

export class IssuedCertificates {
  readonly #issued = new Map<NodeId, Issued>();
  readonly #now: () => number;

  /** @param now monotonic milliseconds. */
  constructor(now: () => number = () => monotonicNow()) {
    this.#now = now;
  }

  /**
   * Resolves to the certificate that an earlier attempt of the machine requested. If there is none, or if it
   * is too old, or if the CAs have changed, calls `issue` instead. Rejects if `issue` rejects.
   */
  provide(id: NodeId, authority: string, issue: () => Promise<string>): Promise<string> {
    const now = this.#now();
    for (const [other, { at }] of this.#issued) if (now - at >= keptMilliseconds) this.#issued.delete(other);
    const known = this.#issued.get(id);
    if (known?.authority === authority) return known.certificate;
    const issued = { authority, at: now, certificate: issue() };
    this.#issued.set(id, issued);
    issued.certificate.catch(() => {
      if (this.#issued.get(id) === issued) this.#issued.delete(id);
    });
    return issued.certificate;
  }
}
