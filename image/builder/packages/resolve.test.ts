import t from 'tap';
import { parseDownloads } from './resolve.ts';
import { parseStanzas } from './stanzas.ts';

const stanza = (name: string, path: string): string =>
  [
    `Package: ${name}`,
    'Version: 1:2-3',
    'Architecture: amd64',
    `Filename: ${path}`,
    'Size: 12',
    'SHA256: ab',
  ].join('\n');

t.test('parseDownloads lists what apt would install', async (t) => {
  const text =
    "Need to get 0 B of archives.\n'file:/verified/pool/z_1.3%2bb1_amd64.deb' z_1%3a1.3+b1_amd64.deb 88 \n";
  t.same(parseDownloads(text), ['z=1:1.3+b1']);
});

t.test('parseStanzas reads the fields of a package, and recognises its archive from the path', async (t) => {
  const text = `${stanza('a', 'pool/main/a/a.deb')}\n\n${stanza('b', 'pool/updates/main/b/b.deb')}\n\n`;
  t.same(
    parseStanzas(text).map(({ name, archive }) => [name, archive]),
    [
      ['a', 'debian'],
      ['b', 'debian-security'],
    ],
  );
  t.same(parseStanzas(stanza('a', 'pool/x.deb'))[0], {
    name: 'a',
    version: '1:2-3',
    architecture: 'amd64',
    archive: 'debian',
    path: 'pool/x.deb',
    sizeBytes: 12,
    sha256: 'ab',
  });
});

t.test('parseStanzas refuses an entry without a digest', async (t) => {
  const text = stanza('a', 'pool/x.deb').replace('SHA256: ab', '');
  t.throws(() => parseStanzas(text), { code: 'packages', message: /without "SHA256"/ });
});
