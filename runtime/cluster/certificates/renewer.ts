/**
 * Renews a member's certificate in three cases: half of its lifetime is over by the cluster's clock, the CAs
 * have changed, or the other members refuse the certificate as expired. Open connections stay open.
 */
import * as z from 'zod';
import { realClock } from '../../base/clock.ts';
import { monotonicNow } from '../../base/host/time.ts';
import { repeat } from '../../base/repeat.ts';
import { RpcError } from '../../peers/rpc.ts';
import { nodeIdOf, splitBundle } from '../../peers/trust.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { isMemberOrRetired, readAuthority, readTrustBundle } from '../members/roster.ts';
import { bundleOf } from './authority.ts';
import type { RenewableCredentials, RenewedCertificates } from './renewable-credentials.ts';

export const renewParams = z.object({ publicKey: z.string().max(1024) });
export const renewAnswer = z.object({
  certificate: z.string().includes('BEGIN CERTIFICATE').max(65_536),
  caCertificate: z.string().includes('BEGIN CERTIFICATE').max(262_144),
});

const everyMilliseconds = 1_000;
const maxRetryMilliseconds = 5_000;
const answerMilliseconds = 10_000;
const sameBundleMilliseconds = 30_000;

/**
 * Makes a fresh certificate for `publicKey`, the key of the member `from`. Runs on a node with the sealing
 * key. Throws `RpcError`.
 * @param issuedAt seconds of the cluster's clock
 */
export async function renew(
  context: MemberContext,
  from: NodeId,
  publicKey: string,
  issuedAt = context.clock.now(),
): Promise<RenewedCertificates> {
  const { sealing, replica, certificates, clusterId } = context;
  const view = replica.machine.view;
  if (nodeIdOf(publicKey) !== from) throw new RpcError('invalid', 'The public key is another node’s.');
  if (!isMemberOrRetired(view, from)) throw new RpcError('notMember', `Node ${from} is no member.`);
  const authority = sealing.key && readAuthority(view, sealing.key);
  if (!authority) throw new RpcError('notReady', 'This node has no copy of the CA.');
  const peer = { clusterId, nodeId: from };
  const certificate = await certificates.run('issueNodeCertificate', authority, peer, publicKey, issuedAt);
  return { certificate, caCertificate: bundleOf(authority) };
}

export interface RenewerOptions {
  readonly context: MemberContext;
  readonly credentials: RenewableCredentials;
  readonly lifetimeSeconds: () => number;
  /**
   * The hash of the present CAs, from the leader's last answer; null before the first answer. Spares need it,
   * because they have no copy of the datastore.
   */
  readonly toldBundleHash: () => string | null;
  /** The member that has refused this node's certificate as expired; null if there is none. */
  readonly refusingMember: () => NodeId | null;
  readonly leader: () => NodeId | null;
  /** Saves the certificates durably, before they are used. Rejects if writing fails. */
  readonly save: (renewed: RenewedCertificates) => Promise<void>;
  readonly onRenewed: () => void;
}

export class Renewer {
  readonly #options: RenewerOptions;
  readonly #closed = new AbortController();
  #count = 0;
  /** The CAs in this node's datastore at the last renewal. */
  #renewedWith: { readonly bundle: string | null; readonly at: number } | null = null;

  constructor(options: RenewerOptions) {
    this.#options = options;
    const loop = { clock: realClock, log: options.context.log, signal: this.#closed.signal };
    const failure = 'the certificate cannot be renewed yet';
    let isRenewing = false;
    const pause = () => (isRenewing ? maxRetryMilliseconds : everyMilliseconds);
    void repeat({ ...loop, everyMilliseconds: pause, failure }, async () => {
      isRenewing = this.#isDue();
      if (isRenewing) await this.#renew();
      isRenewing = false;
    });
  }

  /** Number of renewals since the agent started. */
  get count(): number {
    return this.#count;
  }

  close(): void {
    this.#closed.abort();
  }

  #isDue(): boolean {
    const { context, credentials, lifetimeSeconds, toldBundleHash, refusingMember } = this.#options;
    const bundle = readTrustBundle(context.replica.machine.view);
    const told = toldBundleHash();
    const haveAuthoritiesChanged =
      bundle === null
        ? told !== null && told !== credentials.bundleHash
        : bundle !== credentials.caCertificate && !this.#hasJustRenewedWith(bundle);
    const age = context.clock.now() - credentials.issuedAt;
    return haveAuthoritiesChanged || refusingMember() !== null || age > lifetimeSeconds() / 2;
  }

  /** Until an outdated datastore has caught up, its CAs differ from those of every new certificate. */
  #hasJustRenewedWith(bundle: string): boolean {
    const last = this.#renewedWith;
    return last?.bundle === bundle && monotonicNow() - last.at < sameBundleMilliseconds;
  }

  async #renew(): Promise<void> {
    const { context, credentials, save, onRenewed } = this.#options;
    const bundle = readTrustBundle(context.replica.machine.view);
    const renewed = await this.#ask();
    await save(renewed);
    credentials.replace(renewed);
    this.#renewedWith = { bundle, at: monotonicNow() };
    this.#count += 1;
    context.log.info({ renewals: this.#count }, 'the certificate was renewed');
    onRenewed();
  }

  async #ask(): Promise<RenewedCertificates> {
    const { context, leader, refusingMember } = this.#options;
    const { identity, rpc, addresses } = context;
    const refusing = refusingMember();
    // The cluster's clock stands still on a node that is off. After a long absence, a certificate that this
    // node signed itself would already have expired for the others.
    if (this.#maySign() && refusing === null) return this.#sign();
    const params = { publicKey: identity.publicKey };
    let failure: unknown = new RpcError('unavailable', 'no other member is known');
    // Ask the known members one after the other, not only the leader. A node with an expired certificate is
    // not told who leads, and any voter can renew the certificate.
    for (const id of new Set([refusing, leader(), ...addresses.book.entries().map((entry) => entry.id)])) {
      if (id === null || id === identity.id) continue;
      try {
        const answer = renewAnswer.parse(await rpc.request(id, 'cluster.renew', params, answerMilliseconds));
        // Any other member may have been off for as long as this node, and know only a replaced CA.
        if (id === refusing || id === leader() || this.#isSignerIn(answer.caCertificate)) return answer;
        failure = new RpcError('notReady', `${id} does not know the CA of this node`);
      } catch (error) {
        failure = error;
      }
    }
    if (this.#maySign()) return this.#sign();
    throw failure;
  }

  /**
   * False if the datastore does not know the CA of this node's certificate yet. A certificate from the
   * stored CA would take the new CA out of the node's trust, and lock the node out.
   */
  #maySign(): boolean {
    const { context, leader } = this.#options;
    const stored = readTrustBundle(context.replica.machine.view);
    if (context.sealing.key === null || stored === null) return false;
    // After `trivet recover`, the leader's datastore counts, however old it is.
    return this.#isSignerIn(stored) || leader() === context.identity.id;
  }

  #isSignerIn(bundle: string): boolean {
    const [signer = ''] = splitBundle(this.#options.credentials.caCertificate);
    return bundle.includes(signer.trim());
  }

  /** Until a leader tells the time, a certificate from another member can be ahead of this node's clock. */
  #sign(): Promise<RenewedCertificates> {
    const { context, credentials } = this.#options;
    const { identity, clock } = context;
    return renew(context, identity.id, identity.publicKey, Math.max(clock.now(), credentials.issuedAt));
  }
}
