/** Builds with the installed package on this Debian, and in a root without apt, dpkg, tar and a compiler. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { Mirrors } from '../builder/packages/mirrors/mirrors.ts';
import type { BuildReport } from '../builder/report.ts';
import { home, makeBareRoot, runInBareRoot } from './testing/bare-root.ts';
import { installPackage } from './testing/installation.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);
const skip = process.getuid?.() !== 0 && 'changing the root directory needs root';

t.test('an ordinary user builds on a Linux that has only Node', { timeout, skip }, async (t) => {
  const { directory, run } = installPackage(t);
  const root = path.join(directory, 'root');
  const at = (...names: string[]): string => path.join(root, home, ...names);
  await makeBareRoot(root, path.join(directory, 'prefix'));
  t.strictSame(
    ['bin', 'usr/bin'].flatMap((name) => readdirSync(path.join(root, name))),
    ['busybox', 'sh', 'env', 'node', 'npm'],
  );
  const offline = (...words: string[]): string => runInBareRoot(root, 'offline', ['trivet', ...words]);
  t.throws(() => offline('build', 'cloud-x86_64', '--development'), {
    status: 1,
    message: /names no mirror of Debian.*--mirror/s,
  });

  const build = ['build', 'cloud-x86_64', '--development', '--json', '--out'];
  const first = JSON.parse(
    run('trivet', [...build, at('debian'), '--export-inputs', at('inputs')]),
  ) as BuildReport;
  writeFileSync(at('node.yaml'), 'node: { name: kitchen }\n');
  offline('flash', `debian/${first.files.zst}`, 'card', '--create', '--yes', '--config', 'node.yaml');
  t.match(
    execFileSync('mtype', ['-i', `${at('card')}@@1M`, '::trivet.yaml']).toString(),
    /kitchen/,
    'flash needs no cache and no network',
  );

  // The operator's public key is part of the image.
  cpSync(path.join(directory, 'config'), at('.config'), { recursive: true });
  const locked = ['--lock', `debian/${first.files.lock}`, '--inputs', 'inputs'];
  const second = JSON.parse(offline(...build, 'bare', ...locked)) as BuildReport;
  t.equal(second.sha256.raw, first.sha256.raw, 'the exported inputs give the same image without a network');
  t.equal(
    readFileSync(at('bare/SHA256SUMS'), 'utf8'),
    readFileSync(at('debian/SHA256SUMS'), 'utf8'),
    'and the same other files',
  );
  t.notOk(existsSync(at('.cache/trivet/kubernetes-sources')), 'the package has the schemas');

  const mirrors = new Mirrors();
  const output = runInBareRoot(root, 'online', [
    ...((await mirrors.allowsExpired()) ? ['env', 'TRIVET_ALLOW_EXPIRED_LISTS=1'] : []),
    'trivet',
    'build',
    'raspberry-pi-4',
    '--development',
    '--json',
    '--out',
    'pi',
    '--mirror',
    (await mirrors.find('debian')).url,
    '--security-mirror',
    (await mirrors.find('debian-security')).url,
  ]);
  const pi = JSON.parse(output) as BuildReport;
  t.equal(pi.architecture, 'arm64');
  t.has(JSON.parse(offline('verify', `pi/${pi.files.raw}`, '--json')), { ok: true });
  t.comment(`cloud-x86_64: ${second.seconds.toFixed(0)} s, raspberry-pi-4: ${pi.seconds.toFixed(0)} s`);
});
