/** Writes images of Busybox, in the format of `root-images.ts`. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';

export interface TestImage {
  readonly name: string;
  /** The defaults of containers: `Cmd`, `Env`, `User` and so on. */
  readonly config?: object;
  /** The content of the file `/version`. */
  readonly version?: string;
}

/**
 * Writes an image to this directory, or replaces the current image.
 * @param busybox the path of a statically linked Busybox
 */
export function writeImage(directory: string, busybox: string, image: TestImage): void {
  const { name, config = {}, version = '1' } = image;
  const rootfs = path.join(directory, 'rootfs');
  if (!existsSync(rootfs)) writeFiles(rootfs, busybox);
  writeFileSync(path.join(rootfs, 'version'), version);
  // This digest only has to change when the files change, because nothing verifies it against the layer.
  const diffId = digestOf(version);
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  const rootfsField = { type: 'layers', diff_ids: [diffId] };
  const configText = JSON.stringify({ architecture, os: 'linux', config, rootfs: rootfsField });
  const mediaType = (kind: string): string => `application/vnd.oci.image.${kind}`;
  const configDigest = digestOf(configText);
  const manifestText = JSON.stringify({
    schemaVersion: 2,
    mediaType: mediaType('manifest.v1+json'),
    config: { mediaType: mediaType('config.v1+json'), digest: configDigest, size: configText.length },
    layers: [{ mediaType: mediaType('layer.v1.tar'), digest: diffId, size: 4096 }],
  });
  const digest = digestOf(manifestText);
  writeFileSync(path.join(directory, 'config.json'), configText);
  writeFileSync(path.join(directory, 'manifest.json'), manifestText);
  const description = { format: 1, reference: name, digest, configDigest, diffId };
  writeFileSync(path.join(directory, 'image.json'), JSON.stringify(description));
}

function writeFiles(rootfs: string, busybox: string): void {
  for (const name of ['bin', 'etc', 'proc', 'sys', 'dev', 'tmp']) {
    mkdirSync(path.join(rootfs, name), { recursive: true });
  }
  copyFileSync(busybox, path.join(rootfs, 'bin/busybox'));
  const commands = execFileSync(busybox, ['--list'], { encoding: 'utf8' }).trim().split('\n');
  for (const name of commands) {
    if (name !== 'busybox') symlinkSync('busybox', path.join(rootfs, 'bin', name));
  }
}

function digestOf(text: string): string {
  return `sha256:${createHash('sha256').update(text).digest('hex')}`;
}
