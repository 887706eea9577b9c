/**
 * One-time tokens. An operator creates a token on any member, and a machine authenticates with it in the TLS
 * handshake. The transaction that puts the machine on the roster marks the token as used. The datastore keeps
 * the tokens' keys sealed. An expired token is kept for at least another day, so that a machine presenting it
 * can be told that it has expired.
 */

import type { ValidParams } from '../../admin/methods.ts';
import type { TokensAnswer } from '../../admin/protocol.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import { RpcError } from '../../peers/rpc.ts';
import { createToken, formatToken, tokenIdOf, tokenKeys } from '../../peers/token.ts';
import { openSealedText, sealText } from '../certificates/authority.ts';
import type { MemberContext } from '../member-context.ts';
import { readAuthority } from '../members/roster.ts';
import { issuanceBy } from '../team/plan-issued.ts';
import { readTeam } from '../team/stored-team.ts';
import { encodeToken, readToken, readTokens, type StoredToken, tokenKey } from './records.ts';

const daySeconds = 86_400;
export const maxTokens = 20_000;

/** Runs on a voter. Throws `RpcError` or `StoreError`. */
export async function serveTokens(
  context: MemberContext,
  params: ValidParams<'token'>,
): Promise<TokensAnswer> {
  const view = context.replica.machine.view;
  switch (params.action) {
    case 'create':
      return { ...describe(context), created: await create(context, params) };
    case 'revoke': {
      if (readToken(view, params.id) === null)
        throw new RpcError(
          'unknownToken',
          `There is no token ${params.id}: trivet token list shows all tokens.`,
        );
      await context.store.transact({ success: [{ operation: 'delete', key: tokenKey(params.id) }] });
      context.log.warn({ token: params.id }, 'a token was revoked');
      return describe(context);
    }
    case 'list':
      return describe(context);
  }
}

async function create(
  context: MemberContext,
  { ttlSeconds, role, by }: Extract<ValidParams<'token'>, { action: 'create' }>,
): Promise<NonNullable<TokensAnswer['created']>> {
  const { sealing, replica, clock, store, log, settings } = context;
  const view = replica.machine.view;
  const team = readTeam(view).record;
  // The member that has passed the request on may not know of the removal yet.
  if (team.removed.some(({ key }) => key === by))
    throw new RpcError('unknownOperator', 'Your key was removed. No token was made.');
  const authority = sealing.key && readAuthority(view, sealing.key);
  if (!sealing.key || !authority)
    throw new RpcError('notReady', 'This node cannot make tokens yet: it has no copy of the CA. Try again.');
  const stored = readTokens(view);
  if (stored.length >= maxTokens)
    throw new RpcError('tooMany', `There are ${stored.length} tokens: revoke some (trivet token revoke ID).`);
  const token = createToken(authority.certificate);
  const now = clock.now();
  const key = tokenKeys(token).preSharedKey.toString('hex');
  const record: StoredToken = {
    id: token.id,
    sealedKey: Buffer.from(sealText(key, sealing.key)).toString('base64'),
    expiresAt: now + ttlSeconds,
    spareOnly: role === 'spare',
    usedBy: null,
    ...issuanceBy(team, settings.now.team.operators, by),
  };
  const over = stored.filter(({ expiresAt }) => expiresAt + daySeconds < now);
  await store.transact({
    success: [
      { operation: 'put', key: tokenKey(token.id), value: encodeToken(record) },
      ...over.slice(0, 100).map(({ id }) => ({ operation: 'delete' as const, key: tokenKey(id) })),
    ],
  });
  log.warn({ token: token.id, ttlSeconds, role }, 'a token was made: it admits one machine');
  return { token: formatToken(token), id: token.id, expiresInSeconds: ttlSeconds };
}

function describe({ replica, clock }: MemberContext): TokensAnswer {
  const now = clock.now();
  return {
    created: null,
    tokens: readTokens(replica.machine.view).map(({ id, expiresAt, spareOnly, usedBy, issuedBy }) => ({
      id,
      usedBy,
      issuedBy,
      role: spareOnly ? ('spare' as const) : ('voter' as const),
      expiresInSeconds: Math.max(0, expiresAt - now),
    })),
  };
}

/**
 * Returns the pre-shared key for the identity that a connection claims. Returns null if no stored token has
 * this identity, or if this node cannot unseal the key.
 */
export function findTokenKey(view: StateView, sealingKey: Buffer | null, identity: string): Buffer | null {
  const id = tokenIdOf(identity);
  const found = id === null || sealingKey === null ? null : readToken(view, id);
  if (found === null || sealingKey === null) return null;
  try {
    return Buffer.from(openSealedText(Buffer.from(found.token.sealedKey, 'base64'), sealingKey), 'hex');
  } catch {
    return null;
  }
}

/** Whether any token can still be used. If so, `ClusterClock` stores the cluster's time often. */
export function hasLiveTokens(view: StateView, nowSeconds: number): boolean {
  return readTokens(view).some(({ usedBy, expiresAt }) => usedBy === null && expiresAt >= nowSeconds);
}

/** Returns why the token does not admit this node; null if it does. The same node may use its token again. */
export function objectToToken(token: StoredToken | null, id: string, nowSeconds: number): string | null {
  if (token === null)
    return 'This token is not known any more: it was revoked. Ask for another (trivet token create).';
  if (token.usedBy === id) return null;
  if (token.usedBy !== null)
    return `This token was used by node ${token.usedBy}, and a token admits only one machine. Ask for another (trivet token create). If you do not know that node, remove it: trivet remove-node ${token.usedBy}`;
  if (token.expiresAt < nowSeconds) return 'This token has expired. Ask for another (trivet token create).';
  return null;
}
