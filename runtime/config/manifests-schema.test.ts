import t from 'tap';
import { sourcesSetIn } from './manifests-schema.ts';
import { checkPartialConfig } from './partial.ts';

const [git, archive] = ['https://example.net/shop.git', 'https://example.net/shop.tar.gz'];
const [commit, sha256] = ['a'.repeat(40), 'b'.repeat(64)];
const signers = [`ssh-ed25519 AAAA${'C'.repeat(64)} ada@example.net`];

function check(...sources: readonly object[]): void {
  const named = sources.map((source) => ({ name: 'shop', ...source }));
  checkPartialConfig(JSON.stringify({ manifests: { sources: named } }), 'trivet.yaml');
}

t.test('a source must be pinned or signed, and the message says what to add', async (t) => {
  const good = [
    { archive, sha256 },
    { archive, signers },
    { git, commit },
    { git, tag: 'v1', signers },
  ];
  for (const source of good) t.doesNotThrow(() => check(source));
  const bad: readonly (readonly [object, RegExp])[] = [
    [{ archive }, /neither pinned nor signed: add "sha256:" .* or "signers:"/],
    [{ git, branch: 'main' }, /neither pinned nor signed: add "signers:" .* "commit:"/],
    [{ git, signers }, /needs either "branch:" or "tag:"/],
    [{ git, branch: 'main', signers: [] }, /at least one key/],
    [{ git, commit, signers }, /is pinned to a commit/],
    [{ git, commit: 'abc1234' }, /all 40 digits/],
    [{ git, archive, commit }, /either "archive: URL" or "git: URL"/],
    [{ git: 'git@example.net:shop.git', commit }, /http or https URL/],
    [{ archive, sha256, folder: '../a' }, /without "\.\."/],
    [{ archive, signers: ['-----BEGIN PGP'] }, /public SSH key file/],
    [{ git: 'https://ada:hidden@example.net/a', commit }, /^(?!.*hidden).*name it in "login"/],
  ];
  for (const [source, message] of bad) t.throws(() => check(source), { message });
  t.throws(() => check({ git, commit }, { archive, sha256 }), { message: /the same name/ });
});

t.test('sourcesSetIn adds defaults, and distinguishes an empty list from a missing setting', async (t) => {
  t.match(sourcesSetIn({ 'manifests.sources': [{ name: 'a', git, commit }] }), [{ pollSeconds: 300 }]);
  t.same(sourcesSetIn({ 'manifests.sources': [] }), []);
  t.equal(sourcesSetIn({}), null);
});
