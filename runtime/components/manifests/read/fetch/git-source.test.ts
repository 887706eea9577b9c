import { randomBytes } from 'node:crypto';
import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { openRemote } from './git-remote.ts';
import { openFetcher } from './testing/fetching.ts';
import { mapOf, openSourceServer } from './testing/source-server.ts';

const { origin, state, serve, makeKey, makeRepository } = await openSourceServer(t);
const [key, stranger] = [makeKey('ada'), makeKey('eve')];
const signers = [key.line];

t.test('a pinned commit gives the manifests in its folder, even if it is not the newest', async (t) => {
  const { url: git, commit, directory } = makeRepository('pinned');
  const first = commit({ 'sites/a/a.yaml': mapOf('a'), 'sites/a/b/b.yaml': mapOf('b'), '.ci/c.yaml': '[' });
  symlinkSync('sites/a/a.yaml', path.join(directory, 'link.yaml'));
  const second = commit({ 'sites/a/a.yaml': mapOf('a', '2') });
  const fetch = (more: object) => openFetcher()({ git, ...more });
  t.equal(await fetch({ commit: first }), 'a=1 b=1');
  t.equal(await fetch({ commit: second, folder: 'sites/a' }), 'a=2 b=1');
  t.match(await fetch({ commit: second }), /link\.yaml is a link/);
  t.match(await fetch({ commit: first, folder: 'sites/b' }), /no folder sites\/b/);
  t.match(await fetch({ commit: 'a'.repeat(40) }), /Git server (refuses|has sent a damaged)/);
  t.match(await fetch({ commit: first, git: `${origin}/none.git` }), /answers 404/);
  state.instead = (request, response) =>
    request.url?.startsWith('/moved/')
      ? response.writeHead(301, { location: request.url.replace('moved', 'pinned.git') }).end()
      : serve(request, response);
  t.equal(
    await fetch({ commit: first, git: `${origin}/moved/` }),
    'a=1 b=1',
    'a moved repository is followed',
  );
  state.instead = (_, response) => response.end(`${first}\trefs/heads/main\n`);
  t.match(await fetch({ commit: first }), /not a Git repository with smart HTTP/);
  state.instead = null;
});

t.test('a branch moves only forward, and only to commits that a listed key has signed', async (t) => {
  const { url, commit, git } = makeRepository('branch');
  const [fetch, source] = [openFetcher(), { git: url, branch: 'main', signers }];
  const change = (value: string, signer = key) => commit({ 'a.yaml': mapOf('a', value) }, signer);
  t.match(await fetch(source), /has no refs\/heads\/main/);
  const first = change('1');
  t.equal(await fetch(source), 'a=1');
  state.requests.length = 0;
  t.equal(await fetch(source), 'unchanged');
  t.same(state.requests, ['GET /branch.git/info/refs'], 'a poll reads only the list of refs');
  commit({ 'a.yaml': mapOf('a', 'unsigned') });
  t.match(await fetch(source), /has no SSH signature/);
  change('foreign', stranger);
  t.match(await fetch(source), /is not in "signers"/);
  const second = change('2');
  t.equal(await fetch(source), 'a=2', 'commits in between need no signature');
  const forged = git('cat-file', 'commit', second).replace(
    /^tree \w+/,
    `tree ${git('rev-parse', 'HEAD~^{tree}')}`,
  );
  commit({ forged: `${forged}\n` });
  git('update-ref', 'refs/heads/main', git('hash-object', '-w', '-t', 'commit', 'forged'));
  t.match(await fetch(source), /does not match its signature/);
  git('config', 'uploadpack.allowFilter', 'true');
  git('reset', '--hard', first);
  t.match(await fetch(source), `${first} does not descend from the accepted commit ${second}`);
  const rewritten = change('3');
  t.match(await fetch(source), /does not descend .* kubectl delete secret/);
  t.equal(await fetch({ git: url, commit: rewritten }), 'a=3', 'any commit can be pinned');
  change('4');
  change('5');
  t.equal(await fetch(source), 'a=5');
});

t.test('a tag is accepted if it or its commit is signed', async (t) => {
  const { url, commit, git } = makeRepository('tags');
  const fetch = openFetcher();
  const fetchTag = (tag: string) => fetch({ git: url, tag, signers });
  commit({ 'a.yaml': mapOf('a', '1') }, key);
  git('tag', 'light');
  git('tag', '--message=one', 'v1');
  commit({ 'a.yaml': mapOf('a', '2') });
  git('tag', '--message=two', 'unsigned');
  git('tag', '--message=two', '--local-user', stranger.file, 'foreign');
  git('tag', '--message=two', '--local-user', key.file, 'v2');
  git('update-ref', 'refs/tags/v3', 'refs/tags/v2');
  t.equal(await fetchTag('light'), 'a=1');
  t.equal(await fetchTag('v1'), 'a=1');
  t.match(await fetchTag('unsigned'), /has no SSH signature/);
  t.match(await fetchTag('foreign'), /The tag foreign is signed by the key/);
  t.match(await fetchTag('v3'), /signed under another name/);
  t.equal(await fetchTag('v2'), 'a=2');
  t.equal(await fetchTag('v2'), 'unchanged');
  t.match(await fetchTag('v1'), /does not descend/);
});

t.test('a server with filters sends only the files of the folder', async (t) => {
  const { url, commit, git } = makeRepository('large');
  git('config', 'core.compression', '0');
  git('config', 'uploadpack.allowFilter', 'true');
  git('config', 'uploadpack.allowAnySHA1InWant', 'true');
  const small = commit({ 'site/a.yaml': mapOf('a'), 'site/b/b.yaml': mapOf('b') });
  commit({ video: randomBytes(9_000_000) }, key);
  t.equal(await openFetcher()({ git: url, folder: 'site', branch: 'main', signers }), 'a=1 b=1');
  git('config', 'uploadpackfilter.allow', 'false');
  t.equal(await openFetcher()({ git: url, folder: 'site', commit: small }), 'a=1 b=1', 'a refused filter');
});

t.test('the history comes without folders, unless the server refuses that filter', async (t) => {
  const { url, commit, git } = makeRepository('history');
  git('config', 'uploadpack.allowFilter', 'true');
  const range = { since: commit({ a: '1' }), commit: commit({ a: '2' }) };
  const remote = await openRemote({ url: new URL(url), credentials: null });
  const types = async () => [...(await remote.fetchHistory(range)).values()].map(({ type }) => type);
  t.same(await types(), ['commit']);
  git('config', 'uploadpackfilter.tree.allow', 'false');
  t.same(await types(), ['commit', 'tree']);
});

t.test(
  'a server that demands multi_ack, as Azure DevOps does, gives commits and their history',
  async (t) => {
    const { url: git, commit } = makeRepository('azure');
    state.instead = async (request, response) => {
      const { url, method, headers } = request;
      const body = await text(request);
      if (method === 'POST' && !/ multi_ack(_detailed)?\s/.test(body)) return response.writeHead(400).end();
      return serve(
        Object.assign(Readable.from([body]), { url, method, headers }) as typeof request,
        response,
      );
    };
    const fetch = openFetcher();
    for (const value of ['1', '2']) {
      commit({}, key);
      commit({ 'a.yaml': mapOf('a', value) }, key);
      t.equal(await fetch({ git, branch: 'main', signers }), `a=${value}`);
    }
    state.instead = null;
  },
);
