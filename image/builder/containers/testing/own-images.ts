/** A project whose images are resolved and made as in a build, with a mock registry and mock programs. */
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Test } from 'tap';
import { blobName } from '../../../../runtime/base/image-archive/image-archive.ts';
import { type ArchitectureName, architectureOf } from '../../../base/architecture.ts';
import { applyArchive } from '../../../base/file-tree/apply-archive.ts';
import { newDirectory } from '../../../base/file-tree/file-tree.ts';
import type { ApplicationOptions } from '../../application/resolve-application.ts';
import { openProject } from '../../application/testing/open-project.ts';
import { makeImages } from '../make-images.ts';
import type { RunSettings } from '../write-image.ts';
import { addImage, tarOf } from './write-layout.ts';

/** Returns the headers of an ELF program, which are all that the checks read. */
export function elfFor(name: ArchitectureName, loader?: string): Buffer {
  const bytes = Buffer.alloc(120);
  bytes.write('\x7fELF\x02\x01', 'latin1');
  bytes.writeUInt16LE(3, 16);
  bytes.writeUInt16LE(architectureOf(name).elf.machine, 18);
  bytes.writeUInt32LE(64, 32);
  bytes.writeUInt16LE(1, 56);
  bytes.writeUInt32LE(loader === undefined ? 1 : 3, 64);
  bytes.writeUInt32LE(bytes.length, 72);
  return Buffer.concat([bytes, Buffer.from(`${loader ?? ''}\0`)]);
}

export async function openImages(t: Test) {
  const project = openProject(t);
  const { at, cache, directory, write } = project;
  const tags = new Map<string, string>();
  const server = createServer(({ url = '' }, answer) => {
    const name = url.split('/').at(-1)!;
    const digest = tags.get(name) ?? name;
    const file = at(`oci/${blobName(digest)}`);
    if (!existsSync(file)) return void answer.writeHead(404).end();
    const type = 'application/vnd.oci.image.manifest.v1+json';
    answer.writeHead(200, { 'content-type': type, 'docker-content-digest': digest }).end(readFileSync(file));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close().closeAllConnections());
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  write({ pause: '' });

  /** Returns the name of a new image in the registry. */
  const push = (tag: string, entries: Parameters<typeof tarOf>[0], config: object = {}): string => {
    tags.set(tag, addImage(at('oci'), [{ tar: tarOf(entries) }], config).digest);
    return `${host}/base:${tag}`;
  };
  /** Makes the first image. An image from Debian gets no packages. */
  const make = async (fields: string, options: Partial<ApplicationOptions> = {}) => {
    const architecture = options.architecture ?? architectureOf('x86_64');
    const resolved = await project.resolve(fields, { ...options, architecture });
    const [, made] = await makeImages({
      images: resolved.recipe.images,
      packages: [],
      packageFile: () => '',
      pause: at('pause'),
      recipeDirectory: directory,
      architecture,
      sourceDateEpoch: 1,
      cache: options.cache ?? cache,
      warn: (text) => resolved.warnings.push(text),
    });
    const root = newDirectory();
    applyArchive(root, `${made!.directory}/layer.tar`, { keepsDirectoryLinks: false });
    const settings: RunSettings = JSON.parse(readFileSync(`${made!.directory}/config.json`, 'utf8')).config;
    return { ...resolved, root, settings, description: made!.description };
  };
  const check = (fields: string) => project.resolve(fields, { architecture: null });
  return { ...project, push, make, check };
}

/** Returns the start of a recipe for another architecture than that of `openProject`. */
export function recipeFor(architecture: string): string {
  return `#\nname: r\narchitecture: ${architecture}\ntarget: cloud\n`;
}
