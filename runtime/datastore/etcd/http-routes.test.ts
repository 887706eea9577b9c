/** Tests the etcd API for load balancers, metrics scrapers, clients without gRPC, and etcdctl. */
import http from 'node:http';
import { connect } from 'node:http2';
import { createConnection } from 'node:net';
import path from 'node:path';
import t, { type Test } from 'tap';
import { freePorts } from '../../testing/free-ports.ts';
import { StoreError } from '../store.ts';
import { Authority } from '../testing/certificates.ts';
import { shortDirectory } from '../testing/etcd-face.ts';
import { etcdctl } from '../testing/etcdctl.ts';
import { openSoloStore } from '../testing/solo-store.ts';
import { startEtcdServer } from './server.ts';

t.setTimeout(120_000);

async function startServer(t: Test) {
  const directory = shortDirectory(t);
  const { store } = await openSoloStore(t, path.join(directory, 'data'));
  const socket = path.join(directory, 'etcd.sock');
  const server = await startEtcdServer({ store, socket });
  t.teardown(() => server.close());
  return { socket, store };
}

interface Reply {
  readonly code: number;
  readonly text: string;
}

/** @param enough returns true when enough of an endless response has been received */
function ask(
  socketPath: string,
  url: string,
  body?: object | string,
  enough = (_: string) => false,
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const request = http.request({ socketPath, path: url, method: body === undefined ? 'GET' : 'POST' });
    request.once('error', reject);
    request.once('response', (response) => {
      let text = '';
      const done = (): void => resolve({ code: response.statusCode ?? 0, text });
      response.on('error', () => {});
      response.on('data', (piece: Buffer) => {
        text += piece.toString();
        if (!enough(text)) return;
        done();
        request.destroy();
      });
      response.once('end', done);
    });
    request.end(typeof body === 'object' ? JSON.stringify(body) : body);
  });
}

const text64 = (text: string): string => Buffer.from(text).toString('base64');

t.test('health, version and metrics are served over HTTP/1.1 and HTTP/2', async (t) => {
  const { socket } = await startServer(t as Test);
  t.match(await ask(socket, '/health'), { code: 200, text: '{"health":"true","reason":""}' });
  t.match(await ask(socket, '/version'), { code: 200, text: /"etcdserver":"3\.5\.16"/ });
  t.match(await ask(socket, '/metrics'), { code: 200, text: /^etcd_server_has_leader 1$/m });
  t.equal((await ask(socket, '/nothing')).code, 404);
  const session = connect('http://localhost', { createConnection: () => createConnection(socket) });
  t.teardown(() => session.destroy());
  const status = (url: string): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const stream = session.request({ ':path': url });
      stream.once('response', (headers) => resolve(headers[':status']));
      stream.once('error', reject);
      stream.resume();
    });
  t.equal(await status('/health'), 200);
  t.equal(
    await status('/nothing'),
    404,
    'an unknown path gets the status 404, and not a gRPC error with status 200',
  );
});

t.test('the health check fails while linearizable reads fail', async (t) => {
  const { socket, store } = await startServer(t as Test);
  store.range = () => Promise.reject(new StoreError('unavailable', 'there is no leader'));
  t.same(await ask(socket, '/health'), { code: 503, text: '{"health":"false","reason":"RAFT NO LEADER"}' });
});

t.test('the member list has the URL of the TLS port for every member', async (t) => {
  const directory = shortDirectory(t as Test);
  const { store } = await openSoloStore(t as Test, path.join(directory, 'data'));
  const status = await store.status();
  const other = { id: '00000000000000bb', name: 'other', address: '[2001:db8::2]:7443', learner: false };
  store.status = async () => ({ ...status, members: [...status.members, other] });
  const tls = await (await Authority.make(directory, 'ca')).issue('server');
  const socket = path.join(directory, 'etcd.sock');
  const [port] = await freePorts(1);
  const server = await startEtcdServer({ store, socket, port, address: '127.0.0.1', tls });
  t.teardown(() => server.close());
  const { members } = JSON.parse((await ask(socket, '/v3/cluster/member/list', {})).text);
  t.same(
    members.map(({ clientURLs }: { clientURLs: string[] }) => clientURLs),
    [[`unix://${socket}`, `https://127.0.0.1:${port}`], [`https://[2001:db8::2]:${port}`]],
  );
});

t.test('gRPC methods can be called with JSON, and errors say what is wrong with a request', async (t) => {
  const { socket } = await startServer(t as Test);
  const call = async (url: string, body: object) => JSON.parse((await ask(socket, url, body)).text);
  const key = text64('k1');
  const put = await call('/v3/kv/put', { key, value: text64('v') });
  t.match(put, { header: { cluster_id: /^\d+$/, member_id: /^\d+$/, revision: /^\d+$/ } });
  const range = await call('/v3/kv/range', {
    key: text64('k'),
    range_end: text64('l'),
    sort_order: 'DESCEND',
  });
  t.match(range, { kvs: [{ key, value: text64('v'), version: /^1$/, mod_revision: /^\d+$/ }], count: /^1$/ });
  const granted = await call('/v3/lease/grant', { TTL: '60' });
  t.match(granted, { ID: /^\d+$/, TTL: /^60$/ });
  t.match(await call('/v3/lease/keepalive', { ID: granted.ID }), { result: { ID: granted.ID, TTL: /^60$/ } });
  const outcome = await call('/v3/kv/txn', {
    compare: [{ key, target: 'VERSION', result: 'EQUAL', version: '1' }],
    success: [{ request_put: { key, value: text64('w'), lease: granted.ID } }],
    failure: [{ request_range: { key } }],
  });
  t.match(outcome, { succeeded: true, responses: [{ response_put: Object }] });
  const create_request = { key, start_revision: put.header.revision };
  const watched = await ask(socket, '/v3/watch', { create_request }, (said) => said.includes(text64('w')));
  const lines = watched.text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).result);
  t.equal(lines[0].created, true);
  t.match(lines.at(-1).events.at(-1), { kv: { key, value: text64('w'), version: /^2$/ } });
  t.match(await call('/v3/cluster/member/list', {}), { members: [{ clientURLs: [`unix://${socket}`] }] });

  t.match(await ask(socket, '/v3/kv/range', '{'), { code: 400, text: /the body is not valid JSON/ });
  t.match(await ask(socket, '/v3/kv/range', { key: 7 }), { code: 400, text: /key must be text in Base64/ });
  t.match(await ask(socket, '/v3/kv/range', {}), { code: 400, text: /key is not provided/ });
  t.equal((await ask(socket, '/v3/kv/nothing', {})).code, 404);
  const own = await ask(socket, '/v3/kv/put', { key: 'AAE=', value: '' });
  t.match(own, { code: 400, text: /belong to the cluster itself/ });
});

t.test('etcdctl lists every member, and works with a user name although there are no users', async (t) => {
  const { socket } = await startServer(t as Test);
  const say = (...words: string[]) => etcdctl(`unix://${socket}`, words);
  t.match(await say('endpoint', 'health', '--cluster'), { code: 0, stdout: /unix:.* is healthy/ });
  t.match(await say('member', 'list'), { stdout: new RegExp(`unix://${socket}`) });
  t.match(await say('--user', 'root:x', 'put', 'a', 'b'), { code: 0, stdout: 'OK\n' });
  t.match(await say('auth', 'status'), { code: 0, stdout: /Authentication Status: false/ });
  t.match(await say('user', 'list'), { code: 0, stdout: '' });
  t.match(await say('user', 'add', 'x:y'), { code: 1, stderr: /there are no users here/ });
});
