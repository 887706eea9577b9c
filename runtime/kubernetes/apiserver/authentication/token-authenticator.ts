/**
 * The common interface of all token authenticators: for service accounts, bootstrap tokens and OIDC
 * providers.
 */
import type { UserInfo } from '../../api/user.ts';

export type TokenVerdict =
  | { readonly kind: 'user'; readonly user: UserInfo; readonly audiences: readonly string[] }
  /** This authenticator does not know the token. Another one may accept it. */
  | { readonly kind: 'unknown' }
  | { readonly kind: 'refused'; readonly why: string };

/** @param audiences the token must be valid for at least one of these */
export type TokenAuthenticator = (
  token: string,
  audiences: readonly string[],
  nowMilliseconds: number,
) => Promise<TokenVerdict>;

export const unknownToken: TokenVerdict = { kind: 'unknown' };

export function refusedToken(why: string): TokenVerdict {
  return { kind: 'refused', why };
}
