/** A web server on loopback that keeps what it gets by PUT. Like S3, it refuses a signature's wrong date. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { Test } from 'tap';

export async function servePuts(t: Pick<Test, 'teardown'>) {
  const state = {
    /** By the paths below the address. */
    files: new Map<string, Buffer>(),
    /** Each as `METHOD PATH STATUS`. */
    requests: [] as string[],
    /** Returns a status with which to refuse a request. */
    refuse: (_method: string, _path: string): number | null => null,
    /** The handling of a PUT or DELETE with If-Match or If-None-Match. `unquoted` is that of Ceph. */
    conditions: 'obeyed' as 'obeyed' | 'ignored' | 'refused' | 'unquoted',
    errorBody: Buffer.alloc(0),
    /** Whether it lists and deletes files, as S3 does. */
    isListing: false,
    now: Date.now,
  };
  const server = http.createServer(async (request, response) => {
    const { method = '', url = '', headers } = request;
    const [path, body] = [url.replace('/fleet/', ''), await buffer(request).catch(() => null)];
    const [now, file] = [new Date(state.now()), state.files.get(path)];
    const etag = `"${hash('md5', file ?? '')}"`;
    const answer = (status: number, content?: Buffer): void => {
      state.requests.push(`${method} ${path} ${status}`);
      response
        .writeHead(status, {
          etag: status === 201 ? `"${hash('md5', body!)}"` : etag,
          date: now.toUTCString(),
        })
        .end(content);
    };
    const isSkewed = Math.abs(Number(headers['x-amz-date']?.slice(0, 4)) - now.getUTCFullYear()) > 1;
    const refusal = isSkewed ? 403 : state.refuse(method, path);
    if (refusal !== null || body === null) return answer(refusal ?? 400, state.errorBody);
    if (state.isListing && url.includes('list-type'))
      return answer(200, listing([...state.files.keys()], url));
    if (method === 'GET') return answer(file ? (headers['if-none-match'] === etag ? 304 : 200) : 404, file);
    const [same, absent] = [headers['if-match'], headers['if-none-match']];
    if (state.conditions === 'refused' && (same || absent)) return answer(501);
    const wanted = state.conditions === 'unquoted' ? etag.slice(1, -1) : etag;
    if (state.conditions !== 'ignored' && ((same && same !== wanted) || (absent && file))) return answer(412);
    if (state.isListing && method === 'DELETE') return answer(state.files.delete(path) ? 204 : 404);
    state.files.set(path, body);
    answer(201);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  return Object.assign(state, {
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}/fleet`,
  });
}

function listing(paths: readonly string[], url: string): Buffer {
  const keys = paths.filter((path) => path.startsWith(new URLSearchParams(url).get('prefix') ?? ''));
  return Buffer.from(
    `<ListBucketResult>${keys.map((key) => `<Key>${key}</Key>`).join('')}</ListBucketResult>`,
  );
}
