import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync, truncateSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { extractDeb, readControlFiles } from './deb.ts';
import { extractTar, type TarFile } from './tar.ts';

t.test('extractDeb gives the same tree as dpkg-deb, with each compression', async (t) => {
  const control =
    'Package: alpha\nVersion: 1\nArchitecture: all\nMaintainer: A <a@example.org>\nDescription: a\n';
  const cwd = t.testdir({
    source: { DEBIAN: { control }, usr: { tool: 'tool', ['é'.repeat(80)]: '', private: {} } },
  });
  const shell = (script: string): string => execFileSync('sh', ['-ec', script], { cwd, encoding: 'utf8' });
  shell(
    'cd source/usr; seq 99999 >large; chmod 4755 tool; chmod 700 private; ln tool hard; ln -s /absent link',
  );
  const describe = (tree: string) =>
    shell(
      `cd ${tree}; find usr -printf '%p %y %m %n %l\\n' -type f -printf '%p %Ts\\n' -exec cksum {} + | sort`,
    );
  const file = path.join(cwd, 'a.deb');
  for (const kind of ['xz', 'gzip', 'zstd', 'none']) {
    shell(
      `dpkg-deb -Z${kind} --root-owner-group --build source a.deb; dpkg-deb --extract a.deb ${kind}.expected`,
    );
    await extractDeb(file, path.join(cwd, kind));
    t.equal(describe(kind), describe(`${kind}.expected`), kind);
    t.equal((await readControlFiles(file)).get('control'), control);
  }
  truncateSync(file, statSync(file).size - 100);
  await t.rejects(extractDeb(file, cwd), /a\.deb is damaged \(it ends too early\)/);
});

t.test('extractTar writes nothing outside of its directory', async (t) => {
  const root = t.testdir({ outside: { file: 'old' } });
  const entry = (name: string, kind: TarFile['kind'] = 'file', target = ''): TarFile => {
    return { name, kind, target, mode: 0o644, modifiedAt: 1, content: Buffer.from('new') };
  };
  const extract = (...entries: TarFile[]) => extractTar(entries, path.join(root, 'tree'));
  await t.rejects(extract(entry('../outside/a')), /leaves the directory/);
  await t.rejects(extract(entry('link', 'link', '../outside'), entry('link/b/c')), /through a link/);
  await t.rejects(extract(entry('hard', 'hardLink', 'link/file')), /through a link/);
  await extract(entry('file', 'link', '../outside/file'), entry('file'));
  t.strictSame(readdirSync(path.join(root, 'outside')), ['file']);
  t.equal(readFileSync(path.join(root, 'outside/file'), 'utf8'), 'old');
});
