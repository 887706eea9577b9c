import { once } from 'node:events';
import type { OutgoingHttpHeaders } from 'node:http2';
import t from 'tap';
import { configMap } from '../handlers/testing/open-kind.ts';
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
