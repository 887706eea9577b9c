/** Runs an image as containerd unpacks it, and as the builder merges it. Both must have the same files. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import t, { type Test } from 'tap';
import {
  type Engine,
  isExited,
  readLog,
  startEngine,
  startPod,
  whyNoContainers,
} from '../../../runtime/kubernetes/node/engine/testing/engine.ts';
import { until } from '../../../runtime/testing/until.ts';
import { writeArchive } from '../../base/file-tree/write-archive.ts';
import { hostArchitecture as architecture } from '../tools/tools.ts';
import { readArchiveImage } from './archive-image.ts';
import { addImage, type TestLayer, tarOf, writeIndex } from './testing/write-layout.ts';

t.setTimeout(180_000);

const lower = tarOf([
  ...'t/ t/usr/ t/usr/keep t/usr/also t/opaque/ t/opaque/old t/opaque/in/ t/opaque/in/old'.split(' '),
  ...'t/gone/ t/gone/file t/to-file/ t/to-file/old t/to-directory t/replaced'.split(' '),
  { name: 't/lib', kind: 'link', target: 'usr' },
  { name: 't/lib64', kind: 'link', target: '/t/usr' },
  { name: 't/owned', mode: 0o4750, userId: 3_000_000, groupId: 7 },
  { name: 't/owned-too', kind: 'hardLink', target: 't/owned', mode: 0o4750, userId: 3_000_000, groupId: 7 },
]);

const upper = tarOf(
  [
    { name: 't/', mode: 0o1777 },
    ...'t/lib/ t/lib/.wh..wh..opq t/lib/new t/lib64/ t/lib64/.wh.also t/.wh.gone t/.wh.missing'.split(' '),
    ...'t/opaque/ t/opaque/in/ t/opaque/early t/opaque/.wh..wh..opq t/to-file t/to-directory/'.split(' '),
    { name: 't/replaced', content: Buffer.from('new') },
    { name: 't/pipe', kind: 'pipe' },
    { name: 't/pipe-too', kind: 'hardLink', target: 't/pipe' },
  ],
  1_900_000_000,
);

/** Lets GNU tar write a sparse file, long names, and names that are not UTF-8. */
function foreignLayer(cwd: string, name: string, options: string): TestLayer {
  const script = String.raw`mkdir -p t/${name}/ä; cd t/${name}
    truncate -s 100K holes; echo middle >> holes; truncate -s 200K holes; echo more >> holes; truncate -s 300K holes
    for name in 'caf\351' 'caf\350' '%0120d\351'; do echo "$name" > "ä/$(printf "$name")"; done
    ln -s "ä/$(printf '%0120d\351')" link
    cd ../..; tar -c ${options} --no-recursion t --recursion t/${name}`;
  return { tar: execFileSync('sh', ['-ec', script], { cwd }) };
}

/** Compresses like `zstd:chunked`: many frames, and then a frame with metadata. */
function inFrames(tar: Buffer): TestLayer {
  const frames = Array.from({ length: tar.length / 512 }, (_, index) =>
    zstdCompressSync(tar.subarray(index * 512, (index + 1) * 512)),
  );
  const bytes = Buffer.concat([...frames, Buffer.from('502a4d180100000000', 'hex')]);
  return { tar, packed: { format: 'zstd', bytes } };
}

async function serveLayout(t: Test, { containerd }: Engine, layout: string): Promise<void> {
  const program = fileURLToPath(import.meta.resolve('./testing/serve-layout.ts'));
  const server = containerd.host.spawnInNetwork(process.execPath, [program, layout]);
  t.teardown(() => void server.stdin?.end());
  const [port] = await once(createInterface(server.stdout!), 'line');
  const hosts = path.join(containerd.directory, 'registries/layout.test');
  mkdirSync(hosts, { recursive: true });
  const address = `http://127.0.0.1:${port}`;
  writeFileSync(path.join(hosts, 'hosts.toml'), `server = "${address}"\n[host."${address}"]\n`);
}

/** Pulls the image, and lets a container describe its files. */
async function listFiles(engine: Engine, name: string, digest: string): Promise<readonly string[]> {
  const image = `layout.test/${name}@${digest}`;
  await engine.client.pullImage({ image: { image } });
  // Hide errors: in a directory of a single layer, overlayfs lists whiteouts, which `find` cannot open.
  const script = `{ find t -exec stat -c '%n %A %u:%g %Y' {} +; find t ! -type d -exec stat -c '%N %s %h' {} +
    find t -type f -exec sha256sum {} +; } 2>/dev/null | sort | base64`;
  const { container, log } = await startPod(engine, name, { image, command: ['/bin/sh', '-c', script] });
  await until('the container has ended', () => isExited(engine, container), 60);
  return Buffer.from(readLog(log), 'base64').toString('latin1').split('\n');
}

t.test(
  'readArchiveImage merges layers as containerd does',
  { skip: whyNoContainers(), timeout: 180_000 },
  async (t) => {
    const engine = await startEngine();
    t.teardown(() => engine.close());
    const layout = path.join(engine.containerd.directory, 'layout');
    const workDirectory = path.join(engine.containerd.directory, 'work');
    mkdirSync(workDirectory);
    const layers: readonly TestLayer[] = [
      {
        tar: execFileSync('tar', ['-cC', path.join(engine.images, 'busybox/rootfs'), '.'], {
          maxBuffer: 2 ** 26,
        }),
      },
      { tar: lower, packed: { format: 'gzip', bytes: gzipSync(lower) } },
      foreignLayer(workDirectory, 'gnu', '--format=gnu'),
      foreignLayer(workDirectory, 'pax', '--format=pax --sparse'),
      foreignLayer(workDirectory, 'old-pax', '--format=pax --sparse --sparse-version=0.1'),
      inFrames(upper),
    ];
    const config = { architecture: architecture.debian, config: { Env: ['PATH=/bin'] } };
    const original = addImage(layout, layers, config);
    writeIndex(layout, [original]);
    const { root } = await readArchiveImage({ file: layout, architecture, workDirectory });
    const file = path.join(workDirectory, 'merged.tar');
    await writeArchive(root, file, 0);
    const merged = addImage(layout, [{ tar: readFileSync(file) }], config);

    await serveLayout(t, engine, layout);
    const expected = await listFiles(engine, 'original', original.digest);
    for (const line of [
      /t.usr.keep -rwxr-xr-x 0:0 1600000000/,
      /t.pax.holes 307200 1/,
      /\w{64} .*caf\xe8/,
      /t.pipe-too p/,
    ])
      t.match(expected.join('\n'), line);
    t.same(await listFiles(engine, 'merged', merged.digest), expected);
  },
);
