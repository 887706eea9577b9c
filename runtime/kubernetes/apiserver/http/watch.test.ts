/** Tests watches over HTTP. */
import type { IncomingMessage } from 'node:http';
import t, { type Test } from 'tap';
import { until } from '../../../testing/until.ts';
import { decodeObject } from '../../api/schemas/protobuf/codec.ts';
import { Decoder } from '../../api/schemas/protobuf/decode.ts';
import { configMap, registry } from '../handlers/testing/open-kind.ts';
import { openServer } from './testing/open-server.ts';

const base = '/api/v1/namespaces/d/configmaps';
const table = 'application/json;as=Table;v=v1;g=meta.k8s.io';

interface WatchEvent {
  readonly type: string;
  // biome-ignore lint/suspicious/noExplicitAny: the type of the object depends on the watch.
  readonly object: any;
}

type Server = Awaited<ReturnType<typeof openServer>>;

/** Opens a watch, and collects its lines. */
async function watching(t: Test, { open }: Server, query: string, headers: Record<string, string> = {}) {
  const request = open('GET', `${base}?watch=1&${query}`, headers);
  request.end();
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request.once('response', resolve);
    request.once('error', reject);
  });
  t.teardown(() => request.destroy());
  let bytes = Buffer.alloc(0);
  let ended = false;
  response.on('data', (piece: Buffer) => (bytes = Buffer.concat([bytes, piece])));
  response.once('end', () => (ended = true));
  response.on('error', () => {});
  const events = (): WatchEvent[] =>
    bytes
      .toString()
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as WatchEvent);
  return { response, events, bytes: () => bytes, ended: () => ended, request };
}

const named = (name: string, more: object = {}) => ({
  ...configMap,
  metadata: { name, namespace: 'd', ...more },
});

const brief = ({ type, object }: WatchEvent): string => `${type} ${object.metadata.name ?? ''}`.trim();

t.test('a watch from a resource version sends the events since then, and new ones', async (t) => {
  const server = await openServer(t);
  const { ask } = server;
  await ask('POST', base, { body: named('a') });
  const list = JSON.parse((await ask('GET', base)).text);
  await ask('POST', base, { body: named('b') });
  const { response, events } = await watching(
    t,
    server,
    `resourceVersion=${list.metadata.resourceVersion}&allowWatchBookmarks=true`,
  );
  t.equal(response.headers['content-type'], 'application/json');
  await ask('DELETE', `${base}/a`);
  await until('the watch has sent both events', () => events().length >= 2);
  t.same(events().map(brief), ['ADDED b', 'DELETED a']);
  const [added, deleted] = events() as [WatchEvent, WatchEvent];
  t.has(added.object, { kind: 'ConfigMap', apiVersion: 'v1', data: { k: 'v' } });
  t.ok(Number(deleted.object.metadata.resourceVersion) > Number(added.object.metadata.resourceVersion));
});

t.test(
  'a watch first sends existing objects, can mark their end, and sends DELETED if an object no longer matches',
  async (t) => {
    const server = await openServer(t);
    await server.ask('POST', base, { body: named('a') });
    await server.ask('POST', base, { body: named('b', { labels: { app: 'web' } }) });
    const whole = await watching(t, server, '');
    await until('the watch has sent both objects', () => whole.events().length >= 2);
    t.same(whole.events().map(brief), ['ADDED a', 'ADDED b']);
    const marked = await watching(
      t,
      server,
      'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&labelSelector=app%3Dweb',
    );
    await until('the end of the existing objects is marked', () => marked.events().length >= 2);
    t.same(marked.events().map(brief), ['ADDED b', 'BOOKMARK']);
    t.match(marked.events()[1]?.object, {
      kind: 'ConfigMap',
      metadata: { annotations: { 'k8s.io/initial-events-end': 'true' }, resourceVersion: /^\d+$/ },
    });
    await server.ask('PATCH', `${base}/b`, {
      headers: { 'content-type': 'application/merge-patch+json' },
      body: { metadata: { labels: { app: 'db' } } },
    });
    await until(
      'the watch has sent an event for the object that no longer matches its selector',
      () => marked.events().length >= 3,
    );
    t.same(marked.events().map(brief)[2], 'DELETED b');
  },
);

t.test('a streamed list ends with a blueprint of the list', async (t) => {
  const server = await openServer(t);
  await server.ask('POST', base, { body: named('a') });
  const query = 'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true';
  const key = 'kubernetes.io/initial-events-list-blueprint';
  const partial = 'application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io';
  for (const [accept, blueprint] of [
    ['application/json', '{"kind":"ConfigMapList","apiVersion":"v1","metadata":{},"items":null}\n'],
    [
      partial,
      '{"kind":"PartialObjectMetadataList","apiVersion":"meta.k8s.io/v1","metadata":{},"items":null}\n',
    ],
  ] as const) {
    const watch = await watching(t, server, query, { accept });
    await until('the end of the existing objects is marked', () => watch.events().length >= 2);
    const { annotations } = watch.events()[1]?.object.metadata ?? {};
    t.equal(Buffer.from(annotations?.[key] ?? '', 'base64').toString(), blueprint, accept);
  }
  const rows = await watching(t, server, query, { accept: table });
  await until('the objects arrive as tables', () => rows.events().length >= 1);
  t.match(rows.events()[0], { type: 'ADDED', object: { kind: 'Table' } });
  const proto = await watching(t, server, query, { accept: 'application/vnd.kubernetes.protobuf' });
  await until('the end is marked in protobuf', () => proto.bytes().includes(key));
  // "k8s\0" in Base64.
  const encoded = /azhzAA[\w+/=]+/.exec(proto.bytes().toString('latin1'))?.[0];
  t.match(Buffer.from(encoded ?? '', 'base64').toString('latin1'), /ConfigMapList/);
});

t.test('a watch can send tables, only metadata, or protobuf', async (t) => {
  const server = await openServer(t);
  await server.ask('POST', base, { body: named('a') });
  const tables = await watching(t, server, '', { accept: table });
  t.equal(tables.response.headers['content-type'], table);
  const partial = await watching(t, server, '', {
    accept: 'application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io',
  });
  const proto = await watching(t, server, '', { accept: 'application/vnd.kubernetes.protobuf' });
  t.equal(proto.response.headers['content-type'], 'application/vnd.kubernetes.protobuf;stream=watch');
  await server.ask('POST', base, { body: named('b') });
  await until('the watch has sent both objects as tables', () => tables.events().length >= 2);
  const [first, second] = tables.events() as [WatchEvent, WatchEvent];
  t.has(first.object, {
    kind: 'Table',
    columnDefinitions: [{ name: 'Name' }],
    rows: [{ cells: ['a', 1] }],
  });
  t.has(second.object, { kind: 'Table', columnDefinitions: null, rows: [{ cells: ['b', 1] }] });
  await until('the watch has sent the metadata of both objects', () => partial.events().length >= 2);
  t.has(partial.events()[0], { object: { kind: 'PartialObjectMetadata', metadata: { name: 'a' } } });
  t.notOk('data' in (partial.events()[0]?.object ?? {}));
  const frames = (): Buffer[] => {
    const found: Buffer[] = [];
    let rest = proto.bytes();
    while (rest.length >= 4 && rest.length >= 4 + rest.readUInt32BE()) {
      found.push(rest.subarray(4, 4 + rest.readUInt32BE()));
      rest = rest.subarray(4 + rest.readUInt32BE());
    }
    return found;
  };
  await until('the watch has sent both objects in protobuf', () => frames().length >= 2);
  const type = registry.type('io.k8s.apimachinery.pkg.apis.meta.v1.WatchEvent');
  if (type === null) throw new Error('no such kind');
  const event = new Decoder(registry).message(type, frames()[0] as Buffer) as { type: string };
  t.equal(event.type, 'ADDED');
  const object = frames()[0]?.subarray((frames()[0] as Buffer).indexOf('k8s\0'));
  t.has(decodeObject(registry, object as Buffer), { kind: 'ConfigMap', metadata: { name: 'a' } });
});

t.test('a watch from a compacted resource version ends with the error 410', async (t) => {
  const server = await openServer(t);
  for (const name of ['a', 'b', 'c']) await server.ask('POST', base, { body: named(name) });
  const { metadata } = JSON.parse((await server.ask('GET', base)).text);
  await server.store.compact(Number(metadata.resourceVersion));
  const old = await watching(t, server, 'resourceVersion=1');
  t.equal(old.response.statusCode, 200);
  await until('the watch has ended', old.ended);
  t.match(old.events(), [{ type: 'ERROR', object: { kind: 'Status', code: 410, reason: 'Expired' } }]);
});

t.test(
  'a watch ends after its timeout, and its resources are freed when the client disconnects',
  async (t) => {
    const server = await openServer(t);
    const short = await watching(t, server, 'timeoutSeconds=1');
    await until('the watch has ended', short.ended);
    t.same(short.events(), []);
    let aborted = false;
    const { store } = server;
    const watch = store.watch.bind(store);
    store.watch = async (request, handlers, signal) => {
      signal.addEventListener('abort', () => (aborted = true));
      await watch(request, handlers, signal);
    };
    const left = await watching(t, server, '');
    left.request.destroy();
    await until('the watch on the store has ended', () => aborted);
    t.same(server.faults, []);
  },
);
