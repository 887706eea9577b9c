import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { blobOf, mediaTypes, ownArchitecture } from '../manifest.ts';
import { type RemoteImage, readRemoteManifest } from './read-remote.ts';

t.test('readRemoteManifest logs in at a mirror, and downloads only unknown documents', async (t) => {
  const part = (bytes: Buffer) => ({ mediaType: mediaTypes.manifest, ...blobOf(bytes) });
  const layer = part(Buffer.from('layer'));
  const manifest = Buffer.from(JSON.stringify({ config: layer, layers: [layer] }));
  const manifests = [
    { ...layer, platform: { os: 'linux', architecture: 's390x' } },
    { ...part(manifest), platform: { os: 'linux', architecture: ownArchitecture } },
  ];
  const index = Buffer.from(JSON.stringify({ manifests }));
  const served: string[] = [];
  await using server = http.createServer(({ method, url = '', headers: { authorization, host } }, answer) => {
    if (url.startsWith('/token'))
      return answer.end(`{"token":"${authorization === `Basic ${btoa('me:right')}`}"}`);
    if (authorization !== 'Bearer true')
      return answer.writeHead(401, { 'www-authenticate': `Bearer realm="http://${host}/token"` }).end();
    served.push(`${method} ${url}`);
    const body = url.includes(blobOf(manifest).digest) ? manifest : index;
    return answer.writeHead(200, { 'docker-content-digest': blobOf(body).digest }).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const read = (...credentials: RemoteImage['credentials']) =>
    readRemoteManifest({
      image: 'x.test/app:1',
      credentials,
      registries: [{ host: 'x.test', mirrors: [`${origin}/hub`], fallback: false }],
      readLocal: async (digest) => (digest === blobOf(index).digest ? index : null),
      signal: new AbortController().signal,
    });
  const login = { username: 'me', password: 'right', serverAddress: origin };
  await t.rejects(read(), /^401 Unauthorized$/);
  await t.rejects(read({ ...login, serverAddress: 'https://x.test' }), /^401 Unauthorized$/);
  t.match(await read({ ...login, password: 'wrong' }, login), { layers: [layer] });
  t.same(served, [
    'HEAD /v2/hub/app/manifests/1?ns=x.test',
    `GET /v2/hub/app/manifests/${blobOf(manifest).digest}?ns=x.test`,
  ]);
});
