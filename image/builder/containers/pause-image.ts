/**
 * Makes the content of the built-in image trivet.local/pause:1. Its only program
 * (`image/builder/native/pause/`) runs in each pod as long as the pod exists, and holds the namespaces that
 * the pod's containers share.
 */
import { readFile } from 'node:fs/promises';
import { newDirectory } from '../../base/file-tree/file-tree.ts';
import { placeFile } from './debian-image.ts';
import type { ImageContent } from './write-image.ts';

/** @param program a static program. */
export async function makePauseImage(program: string): Promise<ImageContent> {
  const root = newDirectory();
  placeFile(root, '/pause', await readFile(program), 0o755);
  return { root, settings: { Entrypoint: ['/pause'], WorkingDir: '/' } };
}
