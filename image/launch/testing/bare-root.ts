/** A root file system with only Node, npm and BusyBox's shell. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { openCache } from '../../base/cache/cache.ts';
import { provideAnyVersion } from '../../builder/packages/request.ts';
import { unpackPackages } from '../../builder/packages/unpack.ts';
import { hostArchitecture } from '../../builder/tools/tools.ts';

const user = '1234:1234';
export const home = '/home/ann';
const authorities = '/etc/ssl/certs/ca-certificates.crt';

/** @param prefix npm's prefix with the installed Trivet. It becomes /usr/local, which only root can write. */
export async function makeBareRoot(root: string, prefix: string): Promise<void> {
  const at = (name: string): string => path.join(root, name);
  const ask = (script: string): string => execFileSync('sh', ['-c', script], { encoding: 'utf8' }).trim();
  const copy = (from: string, to = from) =>
    cpSync(realpathSync(from), at(to), { recursive: true, verbatimSymlinks: true });
  for (const name of ['bin', 'dev', 'proc', 'tmp', home]) mkdirSync(at(name), { recursive: true });
  const cache = openCache();
  const busybox = await provideAnyVersion(cache, {
    architecture: hostArchitecture.debian,
    names: ['busybox-static'],
  });
  copy(path.join(await unpackPackages(cache, busybox), 'usr/bin/busybox'), 'bin/busybox');
  copy(process.execPath, 'usr/bin/node');
  for (const name of ['bin/sh', 'usr/bin/env']) symlinkSync('/bin/busybox', at(name));
  for (const library of execFileSync('ldd', [process.execPath], { encoding: 'utf8' }).match(/\/\S+/g)!)
    copy(library);
  copy(path.join(realpathSync(ask('command -v npm')), '../..'), 'usr/lib/npm');
  symlinkSync('/usr/lib/npm/bin/npm-cli.js', at('usr/bin/npm'));
  copy(prefix, 'usr/local');
  for (const file of ['/etc/hosts', '/etc/resolv.conf', authorities].filter(existsSync)) copy(file);
  writeFileSync(
    at(`${home}/.npmrc`),
    `registry=${ask('npm config get registry')}\ncafile=${authorities}\nupdate-notifier=false\n`,
  );
}

/** Runs a command as an ordinary user in the home directory, and returns its standard output. Needs root. */
export function runInBareRoot(root: string, network: 'online' | 'offline', words: readonly string[]): string {
  const script = `chown -R ${user} .${home} tmp
    mount -t proc proc proc
    for name in null zero urandom random; do touch dev/$name; mount --bind /dev/$name dev/$name; done
    exec chroot --userspec=${user} . /bin/sh -c 'cd; umask 077; exec "$@"' sh "$@"`;
  const namespaces = ['--mount', '--pid', '--fork', ...(network === 'offline' ? ['--net'] : [])];
  const passed = Object.entries(process.env).filter(([name]) => /_proxy$/i.test(name));
  return execFileSync('unshare', [...namespaces, 'sh', '-ec', script, 'sh', ...words], {
    cwd: root,
    env: { ...Object.fromEntries(passed), HOME: home, PATH: '/usr/local/bin:/usr/bin:/bin:/usr/sbin' },
    encoding: 'utf8',
  });
}
