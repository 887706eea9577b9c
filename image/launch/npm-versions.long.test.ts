/** Installs the last commit in the manual's three ways, with each supported npm. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { checkout, version } from '../base/checkout.ts';
import { sha256OfFile } from '../builder/disk/write-disk.ts';
import { hostArchitecture } from '../builder/tools/tools.ts';

const timeout = 1_800_000;
t.setTimeout(3 * timeout);
const readJson = (...names: string[]) => JSON.parse(readFileSync(path.join(...names), 'utf8'));
const locked = Object.entries<{ version: string }>(readJson(checkout, 'package-lock.json').packages);

/** The installed packages whose versions differ from the lock file. */
function findUnlocked(directory: string): string[] {
  return locked
    .filter(([folder]) => existsSync(path.join(directory, folder, 'package.json')))
    .filter(([folder, { version }]) => readJson(directory, folder, 'package.json').version !== version)
    .map(([folder]) => folder);
}

const commit = execFileSync('git', ['rev-parse', 'HEAD'], { cwd: checkout, encoding: 'utf8' }).trim();
const executables = new Set<string>();
for (const npm of ['npm@12', 'npm@11'])
  t.test(`the clone, the package and a git address work with ${npm}`, { timeout }, async (t) => {
    const cwd = mkdtempSync(path.join(tmpdir(), 'trivet-npm-'));
    t.teardown(() => rmSync(cwd, { recursive: true }));
    const PATH = [`${cwd}/npm/bin`, path.dirname(process.execPath), process.env.PATH].join(':');
    const env = { ...process.env, PATH, NODE_OPTIONS: '', SOURCE: checkout };
    const type = (line: string) =>
      execFileSync('sh', ['-ec', line], { cwd, env, encoding: 'utf8', stdio: 'pipe' });
    type(`npm install -g --prefix npm ${npm}`);
    t.equal(`npm@${Number.parseInt(type('npm --version'), 10)}`, npm);

    type(`git clone "$SOURCE" clone; cd clone; git reset --hard ${commit}; npm run pack`);
    t.strictSame(findUnlocked(`${cwd}/clone`), []);
    t.equal(type('git -C clone status --short'), '');
    type(`npm install -g --prefix package ./clone/trivet-${version}.tgz`);
    t.strictSame(findUnlocked(`${cwd}/package/lib/node_modules/trivet`), []);
    type('npm install -g --prefix git --allow-git=all "git+file://$PWD/clone"');

    const { name } = hostArchitecture;
    for (const way of ['package', 'git']) {
      type(`XDG_CONFIG_HOME=$PWD/config ${way}/bin/trivet recipe new ${way}-shop`);
      type(`${way}/bin/trivet binary --arch ${name} --out ${way}/out`);
      t.match(type(`${way}/out/trivet-${name} --version`), `trivet ${version}`, way);
    }
    executables.add(await sha256OfFile(`${cwd}/package/out/trivet-${name}`));
    t.equal(executables.size, 1, 'each npm gives the same executable');
  });
