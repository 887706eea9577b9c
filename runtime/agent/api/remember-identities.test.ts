import type { X509Certificate } from 'node:crypto';
import t from 'tap';
import type { HttpRequest, RequestHeaders } from '../../kubernetes/apiserver/http/exchange.ts';
import { rememberIdentities } from './remember-identities.ts';

function open() {
  const state = { checks: 0, nowMilliseconds: 0, authorities: 'first', isFailing: false };
  const identify = rememberIdentities(
    async () => {
      state.checks += 1;
      if (state.isFailing) throw new Error('the store is unavailable');
      return { kind: 'refused', why: `check ${state.checks}` };
    },
    { authorities: () => state.authorities, nowMilliseconds: () => state.nowMilliseconds },
  );
  const connect = (chain = [{} as X509Certificate]) => {
    const certificates = (): readonly X509Certificate[] => chain;
    return (headers: RequestHeaders = {}) => identify({ headers, certificates } as HttpRequest);
  };
  return { state, connect };
}

t.test('requests of one connection share a check, even if they arrive together', async (t) => {
  const { state, connect } = open();
  const [first, second] = [connect(), connect()];
  t.match(await Promise.all([first(), first(), second()]), [{ why: /1/ }, { why: /1/ }, { why: /2/ }]);
  state.nowMilliseconds = 4_999;
  t.match(await first(), { why: /1/ });
  state.nowMilliseconds = 5_000;
  t.match(await first(), { why: /3/ }, 'the check is repeated after five seconds');
  state.authorities = 'second';
  t.match(await first(), { why: /4/ }, 'and after a change of the CAs');
});

t.test('another credential is always checked, and its user is not remembered', async (t) => {
  for (const name of ['authorization', 'sec-websocket-protocol', 'x-remote-user']) {
    const ask = open().connect();
    const identities = [await ask({ [name]: 'a' }), await ask(), await ask({ [name]: 'a' }), await ask()];
    t.match(identities, [{ why: /1/ }, { why: /2/ }, { why: /3/ }, { why: /2/ }]);
  }
  const anonymous = open().connect([]);
  t.match([await anonymous(), await anonymous()], [{ why: /1/ }, { why: /2/ }]);
});

t.test('a check that has failed is not remembered', async (t) => {
  const { state, connect } = open();
  const ask = connect();
  state.isFailing = true;
  await t.rejects(ask(), /unavailable/);
  state.isFailing = false;
  t.match(await ask(), { why: /2/ });
});
