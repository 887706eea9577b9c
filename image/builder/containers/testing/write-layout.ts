/** Writes container images in the OCI layout, for tests. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { encodeEntry, type TarEntry } from '../../../../runtime/base/formats/tar/entry.ts';
import { paddingBytes } from '../../../../runtime/base/formats/tar/tar.ts';
import { digestOf } from '../write-image.ts';

export interface TestLayer {
  readonly tar: Buffer;
  /** Default: the layer is not compressed. */
  readonly packed?: { readonly format: 'gzip' | 'zstd'; readonly bytes: Buffer };
}

type TestEntry = Partial<TarEntry> & { readonly name: string; readonly content?: Buffer };

/** A name with a slash at its end is a directory. By default, a file contains its own name. */
export function tarOf(entries: readonly (string | TestEntry)[], modifiedAt = 1_600_000_000): Buffer {
  const parts = entries.flatMap((given) => {
    const entry: TestEntry = typeof given === 'string' ? { name: given } : given;
    const kind = entry.kind ?? (entry.name.endsWith('/') ? 'directory' : 'file');
    const content = entry.content ?? Buffer.from(kind === 'file' ? entry.name : '');
    const usual = { mode: 0o755, userId: 0, groupId: 0, target: '', attributes: new Map() };
    const header = encodeEntry({ ...usual, ...entry, kind, sizeBytes: content.length }, modifiedAt);
    return [header, content, Buffer.alloc(paddingBytes(content.length))];
  });
  return Buffer.concat([...parts, Buffer.alloc(1024)]);
}

/** Writes the parts of an image, and returns the descriptor of its manifest. */
export function addImage(directory: string, layers: readonly TestLayer[], config: object = {}) {
  const blobs = path.join(directory, 'blobs/sha256');
  mkdirSync(blobs, { recursive: true });
  const add = (kind: string, content: object) => {
    const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content));
    const digest = digestOf(bytes);
    writeFileSync(path.join(blobs, digest.slice('sha256:'.length)), bytes);
    return { mediaType: `application/vnd.oci.image.${kind}`, digest, size: bytes.length };
  };
  const rootfs = { type: 'layers', diff_ids: layers.map(({ tar }) => digestOf(tar)) };
  return add('manifest.v1+json', {
    schemaVersion: 2,
    config: add('config.v1+json', { os: 'linux', architecture: 'amd64', rootfs, ...config }),
    layers: layers.map(({ tar, packed }) =>
      packed ? add(`layer.v1.tar+${packed.format}`, packed.bytes) : add('layer.v1.tar', tar),
    ),
  });
}

export function writeIndex(directory: string, manifests: readonly object[]): void {
  writeFileSync(path.join(directory, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }));
}
