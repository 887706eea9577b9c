/**
 * A registry that has an image for every name. Each image has an index, a shared layer with Busybox, and a
 * layer of its own with random files in `/files`, which `/files/sums` lists with their checksums.
 */
import { execFileSync } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { writeImage } from '../../../runtime/kubernetes/node/engine/testing/write-image.ts';

export interface Registry extends Disposable {
  /** Does not listen yet. */
  readonly server: http.Server;
  /** Breaks all later connections that ask for this repository. */
  readonly withdraw: (repository: string) => void;
  readonly isSendingLayer: () => boolean;
}

const busybox = path.resolve(import.meta.dirname, '../../../out/reference-tools/containers/usr/bin/busybox');
const platform = { architecture: process.arch === 'x64' ? 'amd64' : process.arch, os: 'linux' };
/** Each layer pauses in its middle, so that a part of the cuts hits a download. */
const pauseMilliseconds = 700;

export function openRegistry(directory: string): Registry {
  const blobs = new Map<string, { readonly mediaType: string; readonly bytes: Buffer }>();
  const tags = new Map<string, string>();
  const withdrawn = new Set<string>();
  let sending = 0;
  const add = (kind: string, bytes: Buffer) => {
    const mediaType = `application/vnd.oci.image.${kind}`;
    blobs.set(digestOf(bytes), { mediaType, bytes });
    return { mediaType, digest: digestOf(bytes), size: bytes.length };
  };
  const addJson = (kind: string, value: object) => add(`${kind}.v1+json`, Buffer.from(JSON.stringify(value)));
  writeImage(directory, busybox, { name: 'base' });
  const base = archiveOf(path.join(directory, 'rootfs'), '.');
  const addImage = (): string => {
    const archives = [base, randomLayer(directory)];
    const rootfs = { type: 'layers', diff_ids: archives.map(digestOf) };
    const config = addJson('config', { ...platform, config: { Env: ['PATH=/bin'] }, rootfs });
    const layers = archives.map((archive) => add('layer.v1.tar+gzip', gzipSync(archive, { level: 1 })));
    const manifest = addJson('manifest', { schemaVersion: 2, config, layers });
    return addJson('index', { schemaVersion: 2, manifests: [{ ...manifest, platform }] }).digest;
  };
  const server = http.createServer(async ({ url = '' }, response) => {
    const [, repository = '', name = ''] = /^\/v2\/(.+)\/(?:manifests|blobs)\/([^?]+)/.exec(url) ?? [];
    if (withdrawn.has(repository)) return void response.destroy();
    const tag = `${repository}:${name}`;
    if (!blobs.has(name) && !tags.has(tag)) tags.set(tag, addImage());
    const digest = tags.get(tag) ?? name;
    const { mediaType, bytes } = blobs.get(digest)!;
    response.writeHead(200, {
      'content-type': mediaType,
      'content-length': bytes.length,
      'docker-content-digest': digest,
    });
    if (!mediaType.includes('layer')) return void response.end(bytes);
    sending += 1;
    response.write(bytes.subarray(0, bytes.length >> 1));
    await pause(pauseMilliseconds);
    response.end(bytes.subarray(bytes.length >> 1));
    sending -= 1;
  });
  return {
    server,
    withdraw: (repository) => void withdrawn.add(repository),
    isSendingLayer: () => sending > 0,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

function randomLayer(directory: string): Buffer {
  mkdirSync(path.join(directory, 'files'), { recursive: true });
  const lines = Array.from({ length: 40 }, (_, number) => {
    const bytes = randomBytes(60_000);
    writeFileSync(path.join(directory, `files/${number}`), bytes);
    return `${hash('md5', bytes)}  /files/${number}\n`;
  });
  writeFileSync(path.join(directory, 'files/sums'), lines.join(''));
  return archiveOf(directory, 'files');
}

function archiveOf(directory: string, name: string): Buffer {
  return execFileSync('tar', ['-c', '-C', directory, name], { maxBuffer: 2 ** 26 });
}

function digestOf(bytes: Buffer): string {
  return `sha256:${hash('sha256', bytes)}`;
}
