/**
 * Replaces the cluster's CA without interrupting the cluster. The new CA signs certificates at once, and
 * members trust both CAs. A member that was offline trusts only the old CA. That member still accepts the new
 * CA, because the old CA has signed a cross certificate for the new CA. The old CA is forgotten when the new
 * CA has signed a certificate for every member, and the overlap for clients has ended.
 */

import type { AuthorityAnswer } from '../../admin/protocol.ts';
import { RpcError } from '../../peers/rpc.ts';
import { caHashOf } from '../../peers/token.ts';
import { splitBundle } from '../../peers/trust.ts';
import type { MemberContext } from '../member-context.ts';
import type { ReportBook } from '../members/reports.ts';
import {
  authorityCrossKey,
  authorityHistoryKey,
  authorityKey,
  authorityPreviousKey,
  authoritySealedKey,
  readAuthority,
  readAuthorityHistory,
  readRoster,
  readTrustBundle,
  rotationDueKey,
} from '../members/roster.ts';
import { ownPrefix } from '../own-records.ts';
import { signAuthorities } from '../vouchers/proof.ts';
import { charterKey, putCharter, readOwnCharter } from '../vouchers/records.ts';
import { sealText } from './authority.ts';

const text = new TextEncoder();
/**
 * The maximum number of cross certificates that are kept, for operators who still trust an older CA. The
 * oldest are dropped first. Each new CA adds one.
 */
const maxCrossCertificates = 128;

/** The value is the end of the overlap, in seconds of the cluster clock. */
const overlapKey = text.encode(`${ownPrefix}ca-overlap`);

/** Runs on the leader. Throws `RpcError` or `StoreError`. */
export async function rotateAuthority(context: MemberContext, overlapSeconds = 0): Promise<void> {
  const { sealing, replica, store, certificates, clusterName, clusterId, log } = context;
  const view = replica.machine.view;
  const old = sealing.key && readAuthority(view, sealing.key);
  if (!sealing.key || !old) throw new RpcError('notReady', 'This node has no copy of the CA yet: try again.');
  if (old.previous !== '')
    throw new RpcError(
      'busy',
      'A new CA is already taking over: trivet ca status shows which members it waits for.',
    );
  const next = await certificates.run('createCertificateAuthority', clusterName, clusterId);
  const cross = await certificates.run('issueCrossCertificate', old, next);
  const history = [...splitBundle(readAuthorityHistory(view)), cross].slice(-maxCrossCertificates).join('');
  const own = readOwnCharter(view, sealing.key);
  const cluster = { name: clusterName, id: clusterId, bundle: next.certificate + old.certificate };
  const charter = own && { ...own, charter: signAuthorities(own.charter, own.privateKey, cluster) };
  // A removed node may know the old CA's key.
  const overlaps = overlapSeconds > 0 && view.get(rotationDueKey) === null;
  const overlapEnd = overlaps ? context.clock.now() + overlapSeconds : 0;
  const revisionOf = (key: Uint8Array): number => view.get(key)?.modifyRevision ?? 0;
  const { succeeded } = await store.transact({
    compare: [authorityKey, charterKey, rotationDueKey].map((key) => {
      return { target: 'modifyRevision', key, is: revisionOf(key) };
    }),
    success: [
      ...(charter === null ? [] : putCharter(charter, sealing.key)),
      { operation: 'put', key: authorityKey, value: text.encode(next.certificate) },
      { operation: 'put', key: authoritySealedKey, value: sealText(next.privateKey, sealing.key) },
      { operation: 'put', key: authorityCrossKey, value: text.encode(cross) },
      { operation: 'put', key: authorityPreviousKey, value: text.encode(old.certificate) },
      { operation: 'put', key: overlapKey, value: text.encode(String(overlapEnd)) },
      { operation: 'delete', key: rotationDueKey },
      { operation: 'put', key: authorityHistoryKey, value: text.encode(history) },
    ],
  });
  if (!succeeded)
    throw new RpcError('busy', 'Another rotation has started in the meantime: trivet ca status shows it.');
  log.warn({ ca: caHashOf(next.certificate) }, 'a new CA takes over');
}

/**
 * Runs on the leader, in every round of its duties: replaces the CA if a removed node may know the CA's
 * private key. Rejects with the errors of `rotateAuthority`.
 */
export async function rotateIfDue(context: MemberContext): Promise<void> {
  const { view } = context.replica.machine;
  const isBusy = view.get(authorityPreviousKey) !== null || context.sealing.key === null;
  if (view.get(rotationDueKey) !== null && !isBusy) await rotateAuthority(context);
}

/**
 * Runs on the leader, in every round of its duties: forgets the old CA when the new CA has signed a
 * certificate for every member. Rejects with `StoreError`.
 */
export async function finishRotation(
  context: MemberContext,
  book: ReportBook,
  own: string,
  { ignoresOverlap = false } = {},
): Promise<void> {
  const previous = context.replica.machine.view.get(authorityPreviousKey);
  if (previous === null || (!ignoresOverlap && overlapLeft(context) > 0)) return;
  if (waitingFor(context, book, own)?.length !== 0) return;
  await context.store.transact({
    compare: [{ target: 'modifyRevision', key: authorityPreviousKey, is: previous.modifyRevision }],
    success: [
      { operation: 'delete', key: authorityCrossKey },
      { operation: 'delete', key: authorityPreviousKey },
    ],
  });
  context.log.warn('the old CA is forgotten: the new CA has signed a certificate for every member');
}

/** Runs on the leader. Rejects with `StoreError`. */
export async function endOverlap({ store }: MemberContext): Promise<void> {
  await store.transact({ success: [{ operation: 'delete', key: overlapKey }] });
}

/** In seconds. The removal of a node ends the overlap. */
function overlapLeft({ replica, clock }: MemberContext): number {
  const { view } = replica.machine;
  const end = view.get(overlapKey);
  // A key that was not written together with the previous CA belongs to another rotation.
  if (end === null || end.modifyRevision !== view.get(authorityPreviousKey)?.modifyRevision) return 0;
  if (view.get(rotationDueKey) !== null) return 0;
  return Math.max(0, Number(Buffer.from(end.value).toString()) - clock.now());
}

/**
 * The names of the members whose certificates are not signed by the present CA yet; null if no CA rotation is
 * in progress.
 */
function waitingFor({ replica, identity }: MemberContext, book: ReportBook, own: string): string[] | null {
  const view = replica.machine.view;
  if (view.get(authorityPreviousKey) === null) return null;
  const present = caHashOf(readTrustBundle(view) ?? '');
  return readRoster(view)
    .filter(({ id }) => (id === identity.id ? own : book.get(id)?.report.authority) !== present)
    .map(({ name }) => name);
}

/**
 * Runs on the leader. `own` is the hash of the CA that has signed this node's certificate. Throws `RpcError`.
 */
export function describeAuthority(context: MemberContext, book: ReportBook, own: string): AuthorityAnswer {
  const bundle = readTrustBundle(context.replica.machine.view);
  if (bundle === null) throw new RpcError('notReady', 'The cluster has no CA yet: it is being founded.');
  const [authority, waiting, overlapSeconds] = [
    caHashOf(bundle),
    waitingFor(context, book, own),
    overlapLeft(context),
  ];
  if (overlapSeconds === 0) return { authority, waitingFor: waiting };
  return { authority, waitingFor: waiting?.length ? waiting : null, overlapSeconds };
}
