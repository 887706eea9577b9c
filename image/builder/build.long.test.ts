/**
 * Tests the whole build twice: first as a user runs it, then from its lock file, in another checkout, with a
 * cache that holds only the downloads and a few slow results.
 */
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { openCache } from '../base/cache/cache.ts';
import { checkout } from '../base/checkout.ts';
import type { BuildReport } from './report.ts';
import type { FileRecord } from './sbom/provenance.ts';

const cache = openCache().directory;
/** The second build runs as this unprivileged user if the test runs as root. */
const otherUser = 65534;
const asOther =
  process.getuid?.() === 0
    ? ['setpriv', `--reuid=${otherUser}`, `--regid=${otherUser}`, '--clear-groups', '--']
    : [];

/**
 * Makes another checkout of the same sources, with hard links to the same npm packages. The two builds give
 * the same image only if no path of the checkout ends up in the image.
 */
function copyCheckout(directory: string): string {
  const names = ['package.json', 'package-lock.json', 'LICENSE', 'image', 'recipes', 'runtime'];
  for (const name of names)
    cpSync(path.join(checkout, name), path.join(directory, name), { recursive: true });
  execFileSync('cp', ['-al', path.join(checkout, 'node_modules/.'), path.join(directory, 'node_modules')]);
  return directory;
}

interface BuildOptions {
  /** The checkout whose builder and recipe are used. */
  readonly from: string;
  readonly cacheHome: string;
  /** The directory for the operator's key. */
  readonly configHome: string;
  readonly out: string;
  readonly words: readonly string[];
  /** A command that runs the build, for example as another user. */
  readonly through?: readonly string[];
}

/** Runs `trivet build --json`. */
function build({ from, cacheHome, configHome, out, words, through = [] }: BuildOptions): BuildReport {
  const program = path.join(from, 'image/main.ts');
  const recipe = path.join(from, 'image/builder/installer/testing/installer.yaml');
  const command = [
    ...through,
    process.execPath,
    program,
    'build',
    recipe,
    '--out',
    out,
    '--json',
    '--development',
    ...words,
  ];
  const [first = '', ...others] = command;
  const output = execFileSync(first, others, {
    cwd: from,
    env: {
      PATH: process.env.PATH,
      HOME: process.env.HOME,
      XDG_CACHE_HOME: cacheHome,
      XDG_CONFIG_HOME: configHome,
      // Without this setting git refuses to read a checkout of another user.
      GIT_CONFIG_COUNT: '1',
      GIT_CONFIG_KEY_0: 'safe.directory',
      GIT_CONFIG_VALUE_0: '*',
    },
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  return JSON.parse(output) as BuildReport;
}

/**
 * Makes a cache with the downloads, the compressed frames and SQLite's objects, and a directory for the
 * image.
 */
function prepareOther(directory: string): string {
  const other = path.join(directory, 'cache/trivet');
  for (const name of ['packages', 'frames', 'sqlite-objects']) {
    mkdirSync(path.join(other, name), { recursive: true });
    // Hidden entries are the locks and unfinished work of other builds.
    for (const entry of readdirSync(path.join(cache, name)).filter((entry) => !entry.startsWith('.')))
      copyIfThere(path.join(cache, name, entry), path.join(other, name, entry));
  }
  mkdirSync(path.join(directory, 'again'));
  if (asOther.length > 0) {
    execFileSync('chown', ['-R', `${otherUser}:${otherUser}`, directory]);
    chmodSync(directory, 0o755);
  }
  return path.dirname(other);
}

/** Copies an entry of the cache, unless another build has deleted it in the meantime. */
function copyIfThere(source: string, target: string): void {
  try {
    cpSync(source, target, { recursive: true });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

/** Checks with QEMU, sha256sum and bmaptool that all formats contain the same image. */
function readWithForeignTools({ files }: BuildReport, directory: string): void {
  const at = (name: string): string => path.join(directory, name);
  const formats = [
    ['qcow2', files.qcow2],
    ['vmdk', files.vmdk],
    ['vpc', files.vhd],
  ] as const;
  // The virtual disks are larger than the image, so only the partition tables differ.
  const partitions = ['--ignore-initial=1M', `--bytes=${statSync(at(files.raw)).size - 2 * 2 ** 20}`];
  for (const [format, name] of formats) {
    execFileSync('qemu-img', ['convert', '-f', format, '-O', 'raw', at(name!), at('copy')]);
    execFileSync('cmp', [...partitions, at(files.raw), at('copy')]);
    rmSync(at('copy'));
  }
  execFileSync('sha256sum', ['--check', '--strict', '--quiet', 'SHA256SUMS'], { cwd: directory });
  execFileSync('bmaptool', ['--quiet', 'copy', at(files.zst), at('copy')]);
  execFileSync('cmp', [at(files.raw), at('copy')]);
}

t.setTimeout(3_000_000);

t.test(
  'buildImage makes the same bytes again from a lock file, offline, in another checkout, with a nearly empty cache',
  { timeout: 3_000_000 },
  async (t) => {
    const formats = ['--format', 'qcow2,vmdk,vhd'];
    // The second build keeps its cache, lock file and image here. prepareOther makes that build's user the
    // owner of the directory.
    const directory = mkdtempSync(path.join(tmpdir(), 'trivet-build-'));
    t.teardown(() => rmSync(directory, { recursive: true, force: true }));
    // The first build creates the operator's key here, and the second build uses it.
    const configHome = path.join(directory, 'config');
    const first = build({
      from: checkout,
      cacheHome: path.dirname(cache),
      configHome,
      out: path.join(t.testdir({}), 'first'),
      words: formats,
    });
    const firstFile = (name: string): string => path.join(t.testdirName, 'first', name);
    const cacheHome = prepareOther(directory);
    const elsewhere = copyCheckout(path.join(t.testdirName, 'elsewhere'));
    const lock = path.join(directory, 'lock.json');
    writeFileSync(lock, readFileSync(firstFile(first.files.lock)), { mode: 0o644 });
    const before = process.umask(0o077);
    t.teardown(() => process.umask(before));
    const out = path.join(directory, 'again');
    const again = build({
      from: elsewhere,
      cacheHome,
      configHome,
      out,
      words: ['--lock', lock, '--offline', ...formats],
      through: asOther,
    });
    t.same(again.operators, first.operators);
    t.equal(again.operators.length, 1);
    t.same(
      again.sha256,
      first.sha256,
      'the second build gives the same disk image in every format, and the same block map',
    );
    readWithForeignTools(first, path.join(t.testdirName, 'first'));
    t.equal(again.keys, 'development');
    for (const name of ['SHA256SUMS', 'SHA256SUMS.sig', 'image.pub']) {
      t.ok(
        readFileSync(path.join(out, name)).equals(readFileSync(firstFile(name))),
        `the second build gives the same ${name}`,
      );
    }
    t.ok(first.sha256.iso, 'the installer is among the equal files');
    t.comment(`The download has ${first.sizesBytes.zst} bytes.`);
    const records = JSON.parse(readFileSync(firstFile(first.files.files), 'utf8')) as FileRecord[];
    t.match(
      records.find((record) => record.path === '/usr/lib/systemd/systemd')?.origin,
      { kind: 'debian', package: 'systemd' },
      'the list of files names the package that a file comes from',
    );
  },
);
