import t from 'tap';
import { anonymous } from '../../api/user.ts';
import type { HttpRequest } from '../../apiserver/http/exchange.ts';
import { withRecentTokens } from './recent-tokens.ts';

t.test(
  'withRecentTokens accepts, for an hour without a quorum, only tokens whose last check passed',
  async (t) => {
    let [isValid, hasQuorum, now] = [true, true, 0];
    const authenticate = withRecentTokens(
      async () =>
        isValid ? { kind: 'user', user: anonymous, audiences: ['api'] } : { kind: 'refused', why: '' },
      () => hasQuorum,
      () => now,
    );
    const accepts = async (token: string, certificates: object[] = []) => {
      const request = { headers: { authorization: `Bearer ${token}` }, certificates: () => certificates };
      return (await authenticate(request as unknown as HttpRequest)).kind === 'user';
    };
    await Promise.all([accepts('good'), accepts('revoked'), accepts('beside-certificate', [{}])]);
    isValid = false;
    t.notOk(await accepts('revoked'));
    hasQuorum = false;
    t.ok(await accepts('good'));
    for (const token of ['revoked', 'beside-certificate', 'new']) t.notOk(await accepts(token), token);
    now = 3_600_000;
    t.notOk(await accepts('good'));
  },
);
