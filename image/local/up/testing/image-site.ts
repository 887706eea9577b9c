/** A local cluster, images of any size for it, and Debian's skopeo and docker-registry in its network. */
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import type { Test } from 'tap';
import { blobOf, mediaTypes, ownArchitecture } from '../../../../runtime/components/images/manifest.ts';
import { hexOf } from '../../../../runtime/components/images/store/blob-store.ts';
import { until } from '../../../../runtime/testing/until.ts';
import { checkout } from '../../../base/checkout.ts';
import { tarOf, writeIndex } from '../../../builder/containers/testing/write-layout.ts';
import { debianPrograms } from '../../../builder/packages/testing/debian-programs.ts';
import { addresses } from '../cluster-plan.ts';
import { bundledTrivet, operatorWords } from './local-commands.ts';
import { upCluster } from './up-cluster.ts';

export const outerRegistry = `${addresses.switch}:5001`;
/** `me:sesame` */
const passwordFile = 'me:$2b$04$abcdefghijklmnopqrstuuinwY/tkBVrn3xrxQI/TgnMHhkvl85RW\n';
/** Makes a command report its highest resident memory. */
const reportPeak = `--import=data:text/javascript,import{readFileSync as read}from'fs';process.on('exit',()=>console.error(read('/proc/self/status','utf8').match(/VmHWM.*/)[0]))`;

export async function imageSite(t: Test, count: number) {
  const commandOf = await debianPrograms('docker-registry', 'skopeo');
  const cluster = await upCluster(t, count);
  const { network, paths } = cluster;
  const work = mkdtempSync(path.join(tmpdir(), 'images-'));
  t.teardown(() => rmSync(work, { recursive: true }));
  const spawn = (program: string, words: readonly string[]) => {
    // With the user ID, skopeo keeps its cache in HOME.
    const environment = [
      `HOME=${work}`,
      `XDG_RUNTIME_DIR=${work}`,
      '_CONTAINERS_ROOTLESS_UID=1',
      'OTEL_TRACES_EXPORTER=none',
    ];
    const all = ['-i', '-C', work, ...environment, ...commandOf(`usr/bin/${program}`), ...words];
    return network.host.spawnInNetwork('/usr/bin/env', all, ['ignore', 'pipe', 'pipe']);
  };
  const { run, output } = bundledTrivet(paths.system, [reportPeak]).with({
    suffix: operatorWords(cluster),
    env: {},
    cwd: work,
    timeout: 900_000,
  });
  return {
    ...cluster,
    work,
    run,
    trivet: output,
    async copy(words: string): Promise<void> {
      const child = spawn('skopeo', [
        '--insecure-policy',
        'copy',
        '--quiet',
        '--preserve-digests',
        ...words.split(' '),
      ]);
      const [errors, [code]] = await Promise.all([text(child.stderr!), once(child, 'close')]);
      if (code !== 0) throw new Error(errors);
    },
    async startRegistry() {
      const auth = { htpasswd: { realm: 'test', path: 'passwords' } };
      const storage = { filesystem: { rootdirectory: path.join(work, 'registry') } };
      writeFileSync(path.join(work, 'passwords'), passwordFile);
      writeFileSync(
        path.join(work, 'settings'),
        JSON.stringify({ version: '0.1', storage, auth, http: { addr: outerRegistry } }),
      );
      const child = spawn('docker-registry', ['serve', 'settings']);
      const log: string[] = [];
      for (const output of [child.stdout, child.stderr]) output?.on('data', (more) => log.push(String(more)));
      const stop = (): void => void child.kill();
      t.teardown(stop);
      await until('the registry listens', () => log.join('').includes('listening on'));
      const downloadsOf = (digest: string) =>
        log.join('').match(new RegExp(`"GET \\S+/${digest} \\S+ 20`, 'g'))?.length;
      return { stop, downloadsOf };
    },
  };
}

/** Writes a layer of Busybox and random files into an OCI layout. */
export function writeLayer(layout: string, megabytes: number) {
  const [blobs, hash] = [path.join(layout, 'blobs/sha256'), createHash('sha256')];
  const file = path.join(blobs, 'new');
  const append = (bytes: Buffer): void => {
    hash.update(bytes);
    appendFileSync(file, bytes);
  };
  mkdirSync(blobs, { recursive: true });
  for (let index = 0; index < megabytes; index += 1)
    append(tarOf([{ name: `data-${index}`, content: randomBytes(1e6) }]).subarray(0, -1024));
  append(
    tarOf([
      {
        name: 'busybox',
        content: readFileSync(path.join(checkout, 'out/reference-tools/containers/usr/bin/busybox')),
      },
    ]),
  );
  const [{ size }, hex] = [statSync(file), hash.digest('hex')];
  renameSync(file, path.join(blobs, hex));
  return { mediaType: 'application/vnd.oci.image.layer.v1.tar', digest: `sha256:${hex}`, size };
}

/** Makes these layers the layout's image. Its containers print `word`. */
export function writeImage(layout: string, word: string, layers = [writeLayer(layout, 1)]): void {
  const add = (mediaType: string, value: object) => {
    const bytes = Buffer.from(JSON.stringify(value));
    writeFileSync(path.join(layout, 'blobs/sha256', hexOf(blobOf(bytes).digest)), bytes);
    return { mediaType, ...blobOf(bytes) };
  };
  const config = add('application/vnd.oci.image.config.v1+json', {
    os: 'linux',
    architecture: ownArchitecture,
    rootfs: { type: 'layers', diff_ids: layers.map(({ digest }) => digest) },
    config: { Cmd: ['/busybox', 'sh', '-c', `echo ${word}; exec /busybox sleep 9999`] },
  });
  writeIndex(layout, [
    add(mediaTypes.manifest, { schemaVersion: 2, mediaType: mediaTypes.manifest, config, layers }),
  ]);
}
