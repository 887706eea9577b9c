import { once } from 'node:events';
import http2, { type OutgoingHttpHeaders } from 'node:http2';
import t, { type Test } from 'tap';
import { configMap } from '../handlers/testing/open-kind.ts';
import type { HttpHandler, HttpRequest, Stream } from './exchange.ts';
import { openListener } from './listener.ts';
import { openServer } from './testing/open-server.ts';

const base = '/api/v1/namespaces/d/configmaps';

t.test('a client that expects "100 Continue" gets it, and other expectations are refused', async (t) => {
  const session = (await openServer(t)).connect2();
  const post = (headers: OutgoingHttpHeaders) =>
    session.request({ ':method': 'POST', ':path': base, 'content-type': 'application/json', ...headers });
  const waiting = post({ expect: '100-continue' });
  await once(waiting, 'continue');
  waiting.end(JSON.stringify(configMap)).resume();
  t.match(await once(waiting, 'response'), [{ ':status': 201 }]);
  t.match(await once(post({ expect: 'tea' }).resume(), 'response'), [{ ':status': 417 }]);
  const tunnel = session.request({ ':method': 'CONNECT', ':authority': 'server:1' }).resume();
  t.match(await once(tunnel, 'response'), [{ ':status': 405 }]);
});

t.test('an answer ends its stream even if the body of the request was not read', async (t) => {
  const session = (await openServer(t)).connect2();
  const stream = session.request({ ':method': 'POST', ':path': '/api/v1/nothing' }).resume();
  stream.write('{');
  t.match(await once(stream, 'response'), [{ ':status': 404 }]);
  await t.resolves(once(stream, 'close'));
});

/** Opens a listener that passes each request to `handle`. */
async function connectTo(t: Test, handle: HttpHandler) {
  const { certificate } = await openServer(t);
  const listener = await openListener({
    address: '127.0.0.1',
    port: 0,
    certificate,
    handle,
    upgrades: () => false,
  });
  const session = http2.connect(`https://127.0.0.1:${listener.port}`, { rejectUnauthorized: false });
  t.teardown(async () => {
    session.destroy();
    await listener.close();
  });
  return session;
}

t.test('the body of a cancelled request cannot be read, even if it is complete', async (t) => {
  const received = Promise.withResolvers<HttpRequest>();
  const session = await connectTo(t, (request) => {
    received.resolve(request);
    return new Promise(() => {});
  });
  const stream = session.request({ ':method': 'POST' }, { endStream: true });
  const { signal, readBody } = await received.promise;
  stream.close(http2.constants.NGHTTP2_CANCEL);
  await once(signal, 'abort');
  await t.rejects(readBody(), /the connection was closed/);
});

t.test('the stream of an answer that can have no body is aborted, but only after it has begun', async (t) => {
  const aborted = Promise.withResolvers<boolean>();
  const body: Stream = async (_, signal) => {
    if (signal.aborted) aborted.resolve(false);
    await once(signal, 'abort');
    aborted.resolve(true);
  };
  const session = await connectTo(t, async () => ({ code: 204, headers: {}, body }));
  session.request().resume();
  t.ok(await aborted.promise);
});
