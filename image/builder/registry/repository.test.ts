import { readFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import t, { type Test } from 'tap';
import { serve } from '../../../runtime/base/http/testing/servers.ts';
import { openProject } from '../application/testing/open-project.ts';
import { digestOf } from '../containers/write-image.ts';
import { blobFile } from './blob-store.ts';
import { findLogin } from './logins.ts';
import { Repository } from './repository.ts';

async function open(t: Test, handler: RequestListener) {
  const { cache } = openProject(t);
  const { host } = await serve(t, handler);
  const environment = { DOCKER_AUTH_CONFIG: JSON.stringify({ auths: { [host]: { auth: 'YTpi' } } }) };
  const access = { cache, offline: false, registries: [], certificates: [], environment };
  return { cache, repository: new Repository({ host, repository: 'a' }, access) };
}

t.test('a cached tag resolves although the limit of pulls is reached', async (t) => {
  const index = '{"schemaVersion":2,"manifests":[]}';
  let pulls = 0;
  const { repository } = await open(t, ({ method }, answer) => {
    if (method === 'GET' && ++pulls > 1) answer.writeHead(429, { 'retry-after': '600' }).end();
    else answer.writeHead(200, { 'docker-content-digest': digestOf(index) }).end(index);
  });
  t.equal(await repository.resolveTag('1'), digestOf(index));
  t.equal(await repository.resolveTag('1'), digestOf(index));
  t.equal(pulls, 1);
});

t.test('a broken layer continues where it broke', async (t) => {
  const { cache, repository } = await open(t, ({ headers, socket }, answer) => {
    if (headers.range === 'bytes=3-') answer.writeHead(206, { 'content-range': 'bytes 3-5/6' }).end('def');
    else answer.write('abc', () => socket.end());
  });
  const digest = digestOf('abcdef');
  await repository.fetchBlob({ digest, size: 6 });
  t.equal(readFileSync(blobFile(cache, digest), 'utf8'), 'abcdef');
});

t.test('findLogin reads DOCKER_AUTH_CONFIG', async (t) => {
  const find = (text: string) =>
    findLogin({ host: 'r.example', repository: 'a' }, { DOCKER_AUTH_CONFIG: text });
  t.strictSame(await find('{"auths":{"r.example":{"auth":"YTpi"}}}'), {
    kind: 'password',
    basic: 'Basic YTpi',
  });
  await t.rejects(find('SECRET'), /^DOCKER_AUTH_CONFIG must hold(?!.*SECRET)/);
});

t.test('the target of a redirect gets its own token, and never the login of the first host', async (t) => {
  const index = '{"schemaVersion":2,"manifests":[]}';
  const seen = new Set<string | undefined>();
  const scopes: (string | null)[] = [];
  const target: URL = await serve(t, ({ url = '', headers: { authorization } }, answer) => {
    seen.add(authorization);
    if (url.startsWith('/token')) {
      scopes.push(new URL(url, target).searchParams.get('scope'));
      answer.end('{"token":"guest"}');
    } else if (authorization === 'Bearer guest' && !url.endsWith('private'))
      answer.end(url.includes('/blobs/') ? 'abc' : index);
    else answer.writeHead(401, { 'www-authenticate': `Bearer realm="${target}token"` }).end();
  });
  const { repository } = await open(t, ({ url = '', headers }, answer) => {
    if (headers.authorization !== 'Basic YTpi') answer.writeHead(401, { 'www-authenticate': 'Basic' }).end();
    else answer.writeHead(307, { location: url.replace('/v2/', `${target}v2/team/`) }).end();
  });
  t.equal(await repository.resolveTag('1'), digestOf(index));
  await repository.fetchBlob({ digest: digestOf('abc'), size: 3 });
  t.strictSame(scopes, ['repository:team/a:pull']);
  await t.rejects(
    repository.resolveTag('private'),
    new RegExp(`redirects to ${target.host}, which needs a login`),
  );
  t.strictSame([...seen], [undefined, 'Bearer guest']);
});
