/**
 * Renews the tokens of pods early: when the clock is set, and when the cluster drops the key that signed
 * them.
 */

import { repeat } from '../../../base/repeat.ts';
import { readToken } from '../../apiserver/authentication/jwt.ts';
import { followClockSteps } from '../../client/machinery/clock-steps.ts';
import type { NodeContext } from '../context.ts';
import type { PodTokens } from './read-sources.ts';

export interface ExpireTokensOptions extends Pick<NodeContext, 'onChange' | 'clock' | 'signal'> {
  readonly tokens: PodTokens;
  /** The IDs of the keys whose tokens the API accepts. Default: keys never change. */
  readonly keyIds?: (() => readonly string[]) | undefined;
}

const everyMilliseconds = 5_000;

/** Resolves when `signal` is aborted. */
export async function expireTokens({
  tokens,
  keyIds,
  onChange,
  clock,
  signal,
}: ExpireTokensOptions): Promise<void> {
  const expire = (matches: (token: string) => boolean): void => {
    for (const uid of tokens.expire(matches)) onChange(uid);
  };
  void followClockSteps(clock, signal, () => expire(() => true));
  if (keyIds === undefined) return;
  await repeat({ clock, signal, everyMilliseconds }, () =>
    expire((token) => !keyIds().includes(readToken(token)?.keyId ?? '')),
  );
}
