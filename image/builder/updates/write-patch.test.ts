import { createHash } from 'node:crypto';
import { rmSync } from 'node:fs';
import t from 'tap';
import type { UpdatePart } from '../../../runtime/machine/updates/format.ts';
import { PatchFile, readPatchStart } from '../../../runtime/machine/updates/patch-file.ts';
import type { Content } from '../../../runtime/machine/updates/testing/update.ts';
import {
  makeContent,
  makeDevice,
  makeUpdate,
  sha256,
} from '../../../runtime/machine/updates/testing/update.ts';
import { UpdateFile, type UpdateSource } from '../../../runtime/machine/updates/update-file.ts';
import { makePatch } from './testing/make-patch.ts';

const mebibyte = 1024 * 1024;
const { device, directory } = makeDevice();
t.teardown(() => rmSync(directory, { recursive: true }));
t.setTimeout(180_000);
const { publicKey } = device.image;

/** Content that zstd cannot compress. */
function noise(sizeBytes: number, seed: string): Buffer {
  return createHash('shake256', { outputLength: sizeBytes }).update(seed).digest();
}

/** Applies a patch to the parts of an old version, and returns all parts of the new one. */
async function apply(patch: Buffer, old: Content): Promise<readonly Buffer[]> {
  const source: UpdateSource = {
    read: async (offset, length) => patch.subarray(offset, offset + length),
    close: async () => {},
  };
  const start = await readPatchStart(source);
  const { manifest } = await UpdateFile.open(start.update, publicKey);
  const partOf = (part: UpdatePart): Buffer =>
    part.kind === 'file' ? old.files[part.path]! : old[part.kind];
  const file = new PatchFile(source, start, manifest, {
    version: '1.0',
    rootHash: sha256(old.root),
    readPart: async (part, offset, length) => partOf(part).subarray(offset, offset + length),
  });
  await file.checkWhole();
  const parts: Buffer[] = [];
  for (const part of manifest.parts) {
    const pieces: Uint8Array[] = [];
    for await (const piece of file.content(part)) pieces.push(Buffer.from(piece));
    parts.push(Buffer.concat(pieces));
  }
  return parts;
}

function partsOf({ root, verity, kernel, files }: Content): readonly Buffer[] {
  return [root, verity, kernel, ...Object.values(files)];
}

t.test('writePatch stores only differences, and its output is reproducible', async (t) => {
  const old = { ...makeContent('1.0'), root: noise(5 * mebibyte, 'old') };
  const root = Buffer.concat([old.root, noise(4096, 'added')]);
  root.fill('changed', 3 * mebibyte, 3 * mebibyte + 100);
  const content = { ...makeContent('2.0'), root };
  const updates = [
    makeUpdate({ version: '1.0', content: old }),
    makeUpdate({ version: '2.0', content }),
  ] as const;
  const patch = await makePatch(...updates, publicKey);
  t.ok(patch.length < 50_000, `${patch.length} bytes`);
  t.same(await apply(patch, old), partsOf(content));
  t.ok(patch.equals(await makePatch(...updates, publicKey)));
});

t.test(
  'writePatch includes the hash tree if machines cannot compute it, and includes parts that the old version lacks',
  async (t) => {
    const old = makeContent('1.0');
    const made = makeContent('2.0');
    const content = {
      ...made,
      verity: noise(40_000, 'another kind of tree'),
      files: { ...made.files, 'new.dtb': noise(3000, 'tree'), 'empty.dtb': Buffer.alloc(0) },
    };
    const patch = await makePatch(
      makeUpdate({ version: '1.0', content: old }),
      makeUpdate({ version: '2.0', content }),
      publicKey,
    );
    t.ok(patch.length > 43_000);
    t.same(await apply(patch, old), partsOf(content));
    const withTree = await makePatch(
      makeUpdate({ version: '1.0' }),
      makeUpdate({ version: '2.0' }),
      publicKey,
    );
    t.ok(withTree.length < 10_000, 'a patch does not contain a hash tree that machines can compute');
    t.same(await apply(withTree, old), partsOf(made));
  },
);

t.test('writePatch refuses to make a patch that no machine could install', async (t) => {
  const old = makeUpdate({ version: '1.0' });
  const other = makeUpdate({ version: '2.0', change: (manifest) => ({ ...manifest, name: 'other' }) });
  await t.rejects(makePatch(old, other, publicKey), {
    code: 'usage',
    message: /no patch from the name "edge" to "other"/,
  });
  await t.rejects(makePatch(old, old, publicKey), { code: 'usage', message: /only newer versions/ });
});
