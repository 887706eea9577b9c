/**
 * The builder writes some file formats with its own code. These tests check such files with independent tools
 * from Debian packages.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { architectureOf } from '../base/architecture.ts';
import { openCache } from '../base/cache/cache.ts';
import { newDirectory, place } from '../base/file-tree/file-tree.ts';
import { readDirectory } from '../base/file-tree/read-directory.ts';
import { writeArchive } from '../base/file-tree/write-archive.ts';
import { encodeCpio } from '../base/formats/cpio/cpio.ts';
import { run } from '../base/process/run.ts';
import { buildEsp } from './boot/esp.ts';
import { uefiFiles } from './boot/uefi.ts';
import { layOutDisk } from './disk/partitions.ts';
import { writeDisk } from './disk/write-disk.ts';
import { openApt, updateLists } from './packages/apt.ts';
import { fetchPackages } from './packages/fetch.ts';
import { resolvePackages } from './packages/resolve.ts';
import { unpackPackages } from './packages/unpack.ts';
import { makeRootFileSystem, withArchives } from './root/erofs.ts';
import { developmentKeys } from './signing/development-keys.ts';
import { signerOf } from './signing/signer.ts';
import { targetOf } from './targets.ts';
import { hostArchitecture, runTool, type Tools, toolPackages } from './tools/tools.ts';

const architecture = architectureOf('x86_64');

/** Unpacks the builder's tools, and the other packages that these tests need. */
async function provideTools(): Promise<Tools> {
  const cache = openCache();
  const apt = await openApt(cache, hostArchitecture.debian);
  await updateLists(apt, false);
  const names = [...toolPackages, 'gdisk', 'cpio', 'systemd-boot-efi'];
  const packages = await resolvePackages(apt, cache, names);
  await fetchPackages(cache, packages, { offline: false, apt: async () => apt });
  return { tree: await unpackPackages(cache, packages), sourceDateEpoch: 1_700_000_000 };
}

/** Runs a program that is in the tools' packages, but that the builder itself does not use. */
function runOther(tools: Tools, program: string, programArguments: string[]): Promise<{ stdout: string }> {
  const libraries = path.join(tools.tree, 'usr/lib', hostArchitecture.multiarch);
  const loader = path.join(tools.tree, 'usr', hostArchitecture.loader);
  return run(loader, ['--library-path', libraries, path.join(tools.tree, program), ...programArguments]);
}

t.test(
  'the finished disk passes the checks of sgdisk, fsck.fat, fsck.erofs and veritysetup',
  { timeout: 300_000 },
  async (t) => {
    const tools = await provideTools();
    const signer = signerOf(await developmentKeys());
    const directory = t.testdir({ tree: { etc: { motd: 'hello\n' }, big: 'x'.repeat(100_000) } });
    const at = (name: string): string => path.join(directory, name);
    const root = await makeRootFileSystem({
      tools,
      files: await readDirectory(at('tree')),
      outputDirectory: directory,
      uuid: '00112233-4455-8677-8899-aabbccddeeff',
      salt: '00'.repeat(32),
    });
    const uki = Buffer.alloc(300_000, 'uki');
    const espBytes = 40 * 2 ** 20;
    await buildEsp({
      tools,
      sizeBytes: espBytes,
      uki,
      files: await uefiFiles({ packageTree: tools.tree, architecture, signer }),
      workDirectory: directory,
      output: at('esp.fat'),
    });
    const target = targetOf('cloud');
    const layout = layOutDisk({
      architecture,
      target,
      espBytes,
      slotBytes: 8 * 2 ** 20,
      verityBytes: 2 ** 20,
      root,
    });
    const contents = { esp: at('esp.fat'), 'root-a': root.dataFile, 'verity-a': root.hashFile };
    await writeDisk(at('disk.raw'), layout, contents);

    const { stdout: table } = await runOther(tools, 'usr/sbin/sgdisk', [
      '--verify',
      '--print',
      at('disk.raw'),
    ]);
    t.match(table, /No problems found/, 'sgdisk finds no fault in the partition table');
    t.match(table, /esp[\s\S]*root-a[\s\S]*verity-a[\s\S]*root-b[\s\S]*verity-b/);

    const cut = async (name: string): Promise<string> => {
      const partition = layout.partitions.find((candidate) => candidate.name === name)!;
      const output = at(`${name}.part`);
      const range = [`skip=${partition.firstLba}`, `count=${partition.sectors}`, 'bs=512'];
      await run('dd', [`if=${at('disk.raw')}`, `of=${output}`, ...range]);
      return output;
    };
    t.match(
      (await runTool(tools, 'fsck.fat', ['-n', await cut('esp')])).stdout,
      /: 21 files,/,
      'fsck.fat finds no fault',
    );
    const data = await cut('root-a');
    t.match(
      (await runTool(tools, 'dump.erofs', ['-s', data])).stdout,
      /00112233-4455-8677-8899-aabbccddeeff/,
    );
    await t.resolves(runTool(tools, 'fsck.erofs', [data]), 'fsck.erofs finds no fault');
    const hashes = await cut('verity-a');
    await t.resolves(
      runTool(tools, 'veritysetup', ['verify', data, hashes, root.rootHash]),
      'veritysetup accepts the root file system with its root hash',
    );
    const wrong = `0${root.rootHash.slice(1)}`.replace(/^00/, '10');
    await t.rejects(
      runTool(tools, 'veritysetup', ['verify', data, hashes, wrong]),
      'veritysetup refuses a wrong root hash',
    );
  },
);

t.test('cpio lists what encodeCpio wrote', { timeout: 300_000 }, async (t) => {
  const tools = await provideTools();
  const directory = t.testdir();
  const archive = path.join(directory, 'initrd.cpio');
  writeFileSync(
    archive,
    encodeCpio(
      [
        { kind: 'directory', name: 'etc' },
        { kind: 'file', name: 'etc/a', executable: false, data: Buffer.from('hello') },
        { kind: 'link', name: 'sh', target: 'busybox' },
      ],
      1_700_000_000,
    ),
  );
  const { stdout } = await runOther(tools, 'usr/bin/cpio', [
    '--list',
    '--verbose',
    '--numeric-uid-gid',
    '-F',
    archive,
  ]);
  const lines = stdout.trimEnd().split('\n');
  t.match(lines[0], /^drwxr-xr-x .* 0 +0 .* etc$/);
  t.match(lines[1], /^-rw-r--r-- .* 5 .* etc\/a$/);
  t.match(lines[2], /^lrwxrwxrwx .* sh -> busybox$/);
});

t.test('the root file system keeps owners, attributes and dates of files in container images', async (t) => {
  const tools = await provideTools();
  const directory = t.testdir({ tree: { etc: { motd: 'hello\n' } } });
  const image = newDirectory();
  const attributes = new Map([['user.name', Buffer.from('value')]]);
  const ownership = { mode: 0o4750, userId: 999, groupId: 100_000, attributes };
  place(image, 'bin/own', { kind: 'file', ownership, content: { bytes: Buffer.from('x') } });
  const archive = path.join(directory, 'layer.tar');
  place(image, 'pipe', { kind: 'pipe', ownership, modifiedAt: Date.UTC(2020, 5) / 1000 });
  await writeArchive(image, archive, Date.UTC(2030, 5) / 1000);
  const root = await makeRootFileSystem({
    tools,
    files: withArchives(await readDirectory(path.join(directory, 'tree')), [
      { directory: 'usr/images/web', archive },
    ]),
    reused: { cache: { directory }, layers: [['etc'], ['usr/images/web']] },
    outputDirectory: directory,
    uuid: '00112233-4455-8677-8899-aabbccddeeff',
    salt: '00'.repeat(32),
  });
  const facts = async (file: string): Promise<string> =>
    (await runTool(tools, 'dump.erofs', [`--path=${file}`, root.dataFile])).stdout;
  t.match(
    await facts('/usr/images/web/bin/own'),
    /Xattr size: [1-9]\d*\nUid: 999 +Gid: 100000 +Access: 0750/,
  );
  t.match(await facts('/usr/images/web/bin/own'), /Timestamp: 2030-/);
  t.match(await facts('/usr/images/web/pipe'), /FIFO.*Timestamp: 2020-/s);
  for (const file of ['/', '/etc/motd'])
    t.match(await facts(file), /Timestamp: 2023-11-/, 'the date of the build');
  t.match(await facts('/etc/motd'), /Xattr size: 0\nUid: 0 +Gid: 0 +Access: 0644/);
});
