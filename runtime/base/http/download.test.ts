import { text } from 'node:stream/consumers';
import t from 'tap';
import { download } from './download.ts';
import { reasonOf, remedyOf } from './http-error.ts';
import { readBody } from './read-body.ts';
import { withRetries } from './retry.ts';
import { serve } from './testing/servers.ts';

const file = 'abcdefghijkl';

t.test('download continues after every break, as long as it makes progress', async (t) => {
  const starts: number[] = [];
  const url = await serve(t, ({ headers, socket }, response) => {
    const start = Number(/\d+/.exec(headers.range ?? '0'));
    starts.push(start);
    response.writeHead(start ? 206 : 200, {
      'content-length': 12 - start,
      'content-range': `bytes ${start}-11/12`,
    });
    response.write(file.slice(start, start + 2), () => socket.end());
  });
  t.equal(await text(download(url)), file);
  t.strictSame(starts, [0, 2, 4, 6, 8, 10]);
});

t.test('download continues after a stall, also if the server ignores ranges', async (t) => {
  const url = await serve(t, ({ headers }, response) =>
    headers.range ? response.end(file) : response.write('abc'),
  );
  t.equal(await text(download(url, { silenceMilliseconds: 1000 })), file);
});

t.test('download refuses a part that leaves a gap', async (t) => {
  const url = await serve(t, (_, response) =>
    response.writeHead(206, { 'content-range': 'bytes 5-6/7' }).end('fg'),
  );
  await t.rejects(text(download(url)), { code: 'BAD_RANGE' });
});

t.test('download repeats only temporary failures, and reports a long Retry-After', async (t) => {
  for (const [status, seconds, expected] of [
    [404, 0, 1],
    [503, 0, 4],
    [429, 0, 4],
    [429, 3600, 1],
  ] as const) {
    let requests = 0;
    const url = await serve(t, (_, response) => {
      requests += 1;
      response.writeHead(status, { 'retry-after': `${seconds}` }).end();
    });
    await t.rejects(text(download(url)), { name: 'StatusError', status, waitMilliseconds: seconds * 1000 });
    t.equal(requests, expected);
  }
});

t.test('withRetries returns the first success', async (t) => {
  const reset = Object.assign(new Error('reset'), { code: 'ECONNRESET' });
  let attempts = 0;
  t.equal(await withRetries(async () => (++attempts < 2 ? Promise.reject(reset) : attempts)), 2);
});

t.test('only the first origin of a redirect gets the login', async (t) => {
  const seen: unknown[] = [];
  const other = await serve(t, ({ headers }, response) => response.end(headers.authorization ?? 'none'));
  const url = await serve(t, (request, response) => {
    seen.push(request.headers.authorization);
    response.writeHead(302, { location: request.url === '/' ? `${url.origin}/next` : other.href }).end();
  });
  Object.assign(url, { username: 'a', password: 'b' });
  t.equal(await text(download(url)), 'none');
  t.strictSame(seen, ['Basic YTpi', 'Basic YTpi']);
});

t.test('readBody stops above its limit', async (t) => {
  const url = await serve(t, (_, response) => response.end(file));
  t.equal(String(await readBody(download(url), 12)), file);
  t.equal(await readBody(download(url), 11), null);
});

t.test('an unusable proxy is named without its password', async (t) => {
  const environment = { https_proxy: 'socks5://ada:secret@127.0.0.1:1' };
  const error = await text(download(new URL('https://files.invalid'), { environment })).catch((one) => one);
  t.equal(reasonOf(error), 'https_proxy is not the address of an HTTP proxy');
  t.match(remedyOf(error, { authority: '', otherwise: '' }), /http:\/\/HOST:PORT/);
});
