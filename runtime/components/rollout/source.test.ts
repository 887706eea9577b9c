import type { RequestListener } from 'node:http';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { signDocument } from '../../machine/updates/source/signed-document.ts';
import { makeKey, makeRoot, type RootKeys } from '../../machine/updates/source/testing/source-keys.ts';
import { requestedPause } from '../downloads/download-error.ts';
import { readSource, type SourceOptions } from './source.ts';
import { serve } from './testing/serve.ts';

const keys: RootKeys = { root: [makeKey()], index: makeKey(), image: makeKey() };
const gzip = { 'content-encoding': 'gzip' };
const first = makeRoot(1, keys);
const indexOf = (number: number, key = keys.index): string =>
  JSON.stringify(
    signDocument(
      { format: 'trivet-index-1', channel: 'stable', number, date: '2026-12-24T12:00:00Z', versions: [] },
      [key],
    ),
  );
const read = (url: string, more: Partial<SourceOptions> = {}) =>
  readSource({ url, channel: 'stable', firstRoot: first, knownRoots: [], indexNumber: 0, ...more });
/** Serves these files, by their paths. */
const files =
  (texts: Readonly<Record<string, string>>): RequestListener =>
  ({ url = '' }, response) => {
    const text = texts[url.slice(1)];
    response.writeHead(text === undefined ? 404 : 200).end(text);
  };

t.test('readSource refuses an index with a lower number than the cluster has already seen', async (t) => {
  const url = await serve(t, files({ 'stable.json': indexOf(4) }));
  t.equal((await read(url, { indexNumber: 4 })).index.number, 4);
  await t.rejects(read(url, { indexNumber: 5 }), {
    message: /has the number 4, but this cluster has seen number 5/,
  });
});

t.test('readSource accepts a lower number if the index keys are new', async (t) => {
  // Someone who stole the old index key may have published an index with the highest possible number.
  const next: RootKeys = { ...keys, index: makeKey() };
  const second = makeRoot(2, next);
  const texts = { 'root/2.json': JSON.stringify(second), 'stable.json': indexOf(3, next.index) };
  const url = await serve(t, files(texts));
  const { index, roots } = await read(url, { indexNumber: 1_000_000 });
  t.equal(index.number, 3);
  t.same(roots, [second]);
  const again = read(url, { indexNumber: 4, knownRoots: roots });
  await t.rejects(
    again,
    { message: /has seen number 4/ },
    'the number may not decrease once the new keys are known',
  );
});

t.test('readSource keeps a root document that only the first updated machine has in its image', async (t) => {
  const second = makeRoot(2, { ...keys, image: makeKey() });
  const url = await serve(t, files({ 'stable.json': indexOf(1) }));
  t.strictSame((await read(url, { firstRoot: second, knownRoots: [second] })).roots, [second]);
});

t.test('readSource drops stored root documents if a new image has other root keys', async (t) => {
  const others: RootKeys = { root: [makeKey()], index: makeKey(), image: makeKey() };
  const url = await serve(t, files({ 'stable.json': indexOf(1, others.index) }));
  const { roots } = await read(url, { firstRoot: makeRoot(1, others), knownRoots: [makeRoot(2, keys)] });
  t.same(roots, []);
});

t.test('readSource reads a bucket that answers 403 for files that do not exist', async (t) => {
  const url = await serve(t, ({ url: asked }, response) =>
    asked === '/stable.json' ? response.end(indexOf(4)) : response.writeHead(403).end(),
  );
  t.equal((await read(url)).index.number, 4);
});

t.test("readSource reads a source without TLS through the machine's proxy", async (t) => {
  const proxy = await serve(t, ({ url }, response) =>
    url === 'http://updates.invalid/stable.json' ? response.end(indexOf(4)) : response.writeHead(404).end(),
  );
  const before = process.env;
  process.env = { ...before, HTTP_PROXY: proxy, NO_PROXY: '' };
  t.teardown(() => {
    process.env = before;
  });
  t.equal((await read('http://updates.invalid')).index.number, 4);
});

t.test('readSource says why an update source cannot be read', async (t) => {
  const answers: readonly (readonly [RequestListener, RegExp])[] = [
    [(_, response) => response.writeHead(404).end(), /stable\.json does not exist: publish the channel/],
    [(_, response) => response.writeHead(200).end('<html>Log in</html>'), /web page.*proxy or a login page/],
    [(_, response) => response.writeHead(403).end(), /answers 403 Forbidden/],
    [(_, response) => response.writeHead(302, { location: '/again' }).end(), /redirects .* lead to no file/],
    [(_, response) => response.writeHead(302, { location: 'http://[' }).end(), /lead to no file/],
    [(_, response) => response.end('<html>Welcome</html>'), /must answer 403, 404 or 410/],
    [(_, response) => response.writeHead(400).end(), /400 Bad Request.* must answer 403, 404 or 410/],
    [({ socket }, response) => response.write('{', () => socket.destroy()), /fails \(ECONNRESET\)/],
    [(_, response) => response.writeHead(200, gzip).end(gzipSync(Buffer.alloc(5e6))), /4 MiB when unpacked/],
    [(_, response) => response.writeHead(200).end(Buffer.alloc(5_000_000)), /longer than 4 MiB/],
  ];
  for (const [listener, message] of answers) {
    const url = `${(await serve(t, listener)).replace('//', '//me:hidden@')}/?sig=hidden`;
    const text = await read(url).then(String, String);
    t.match(text, message);
    t.notMatch(text, /hidden/);
  }
  await t.rejects(read('http://127.0.0.1:1'), { message: /fails \(ECONNREFUSED\): check/ });
});

t.test('readSource sends the query and password of the source, and unpacks a compressed index', async (t) => {
  const url = await serve(t, ({ url: asked, headers }, response) => {
    const authorization = `Basic ${btoa('me:a@b')}`;
    t.has(headers, { authorization, 'user-agent': 'trivet', 'cache-control': 'no-cache' });
    if (asked === '/u/stable.json?sig=a%2B') response.writeHead(200, gzip).end(gzipSync(indexOf(4)));
    else response.writeHead(404).end();
  });
  t.equal((await read(`${url.replace('//', '//me:a%40b@')}/u/?sig=a%2B`)).index.number, 4);
});

t.test('readSource passes on the pause that a busy server asks for, up to an hour', async (t) => {
  const date = 'Thu, 24 Dec 2020 12:00:00 GMT';
  const cases = { '900': 900, '999999': 3_600, 'Thu, 24 Dec 2020 12:10:00 GMT': 600, soon: 0 };
  for (const [header, seconds] of Object.entries(cases)) {
    const url = await serve(t, (_, response) =>
      response.writeHead(429, { date, 'retry-after': header }).end(),
    );
    t.equal(await read(url).catch(requestedPause), seconds * 1_000, header);
  }
});

t.test('readSource returns the time of the server, unless it is unset or from a cache', async (t) => {
  const date = 'Sun, 10 Jan 2027 12:00:00 GMT';
  const cases = [
    [{ date }, Date.parse(date)],
    [{ date, age: '7200' }, null],
    [{ date: 'Thu, 01 Jan 1970 00:10:00 GMT' }, null],
    [{ date: 'noon' }, null],
  ] as const;
  for (const [headers, expected] of cases) {
    const url = await serve(t, (request, response) => {
      response.writeHead(request.url?.endsWith('stable.json') ? 200 : 404, headers).end(indexOf(1));
    });
    t.equal((await read(url)).serverMilliseconds, expected);
  }
});
