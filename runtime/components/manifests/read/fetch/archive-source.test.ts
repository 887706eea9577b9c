import { copyFileSync, cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { openFetcher } from './testing/fetching.ts';
import { type Files, mapOf, openSourceServer, run } from './testing/source-server.ts';

const { root, origin, state, publish, makeKey } = await openSourceServer(t);
const key = makeKey('ada');
const fetchPinned = (files: Files, more = {}) => openFetcher()({ ...publish('pinned', files), ...more });
/** Fetches a file that is in the server's directory already. */
const fetchFile = (name: string) =>
  openFetcher()({ archive: `${origin}/${name}`, sha256: run(root, 'sha256sum', name).slice(0, 64) });

t.test('a pinned archive gives the manifests in its folder, in all encodings of a recipe', async (t) => {
  const files = {
    'site/a.yaml': Buffer.from(`\uFEFF${mapOf('a', 'ü').replaceAll('\n', '\r\n')}`, 'utf16le'),
    [`site/${'long'.repeat(40)}/b.yml`]: `\uFEFF${mapOf('b')}---\n${mapOf('c')}`,
    'site/._a.yaml': 'kind: [',
    'site/README.md': '# Notes',
    'site-2/d.yaml': mapOf('d'),
  };
  t.equal(await fetchPinned(files, { folder: './site/' }), 'a=ü b=1 c=1');
  t.equal(await fetchPinned(files), 'a=ü b=1 c=1 d=1');
  t.match(await fetchPinned(files, { folder: 'sight' }), /no objects .* correct the "folder"/);
  t.match(await fetchPinned(files, { sha256: 'a'.repeat(64) }), /does not have the configured SHA-256/);
});

t.test('the whole archive is refused if one file is bad', async (t) => {
  const fetchWith = (bad: string | Buffer) => fetchPinned({ 'a.yaml': mapOf('a'), 'b.yaml': bad });
  t.match(await fetchWith(`${mapOf('b')}---\nkind: Secret\n`), /^b\.yaml, line 8: .* lacks apiVersion/);
  t.match(await fetchWith(mapOf('a', '2')), /b\.yaml, line 1: ConfigMap a is already in a\.yaml/);
  t.match(await fetchWith(Buffer.from(mapOf('b', 'ü'), 'latin1')), /b\.yaml, line 6: .* save it as UTF-8/);
  mkdirSync(path.join(root, 'linked'));
  symlinkSync('elsewhere', path.join(root, 'linked/a.yaml'));
  run(root, 'tar', '-cf', 'linked.tar', 'linked');
  t.match(await fetchFile('linked.tar'), /linked\/a\.yaml is a link/);
  writeFileSync(path.join(root, 'a.zip'), `PK\x03\x04${'x'.repeat(600)}`);
  t.match(await fetchFile('a.zip'), /not a complete \.tar\.gz or \.tar file .* "tar -czf"/);
});

t.test('a signed archive is accepted only with a higher serial', async (t) => {
  const fetch = openFetcher();
  const release = (serial: number, value: string) =>
    publish('shop', { serial: `${serial}\n`, 'a.yaml': mapOf('a', value) }, key);
  const source = { archive: release(9, 'old').archive, signers: [key.line] };
  const copy = (from: string, to: string, endings = ['', '.sig']): void => {
    for (const ending of endings) cpSync(path.join(root, from + ending), path.join(root, to + ending));
  };
  copy('shop.tar.gz', 'old');
  t.equal(await fetch(source), 'a=old');
  state.requests.length = 0;
  t.equal(await fetch(source), 'unchanged');
  t.same(state.requests, ['GET /shop.tar.gz.sig'], 'a poll reads only the signature');
  release(10, 'new');
  t.equal(await fetch(source), 'a=new');
  t.equal(
    await fetch({ ...source, signers: [key.line, key.line] }),
    'a=new',
    'new settings keep the archive',
  );
  release(10, 'other');
  t.match(await fetch(source), /has the serial 10, but .* the serial 10: .* higher serial/);
  copy('old', 'shop.tar.gz', ['']);
  t.match(await fetch(source), /does not match its signature/);
  copy('old', 'shop.tar.gz');
  t.match(await fetch(source), /has the serial 9, but .* the serial 10/);
});

t.test(
  'a signed archive needs a serial, and a signature by a listed key in the right SSH namespace',
  async (t) => {
    const files = { serial: '1', 'a.yaml': mapOf('a') };
    const fetch = ({ archive }: { archive: string }, signer = key) =>
      openFetcher()({ archive, signers: [signer.line] });
    for (const type of ['ecdsa', 'rsa']) {
      const other = makeKey(type, type);
      const published = publish('b', files, other);
      t.equal(await fetch(published, other), 'a=1', type);
      const fingerprint = run(root, 'ssh-keygen', '-l', '-f', other.file).split(' ')[1];
      t.match(await fetch(published), `the key ${fingerprint}, which is not in "signers"`);
      writeFileSync(path.join(root, 'b.tar.gz'), 'changed');
      t.match(await fetch(published, other), /does not match its signature/);
    }
    t.match(await fetch(publish('b', files, key, 'git')), /sign it with "-n trivet-manifests"/);
    t.match(await fetch(publish('b', { 'a.yaml': mapOf('a') }, key)), /needs the file "serial"/);
    const unsigned = publish('b', files);
    t.match(await fetch(unsigned), /b\.tar\.gz\.sig answers 404/);
    copyFileSync(`${key.file}.pub`, path.join(root, 'b.tar.gz.sig'));
    t.match(await fetch(unsigned), /has no SSH signature/);
  },
);
