/** Builds updates and patches with a marked secret, and reads them as a stranger and as a machine. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import t from 'tap';
import { installUpdate } from '../../../runtime/machine/updates/install.ts';
import { checkUpdateFile } from '../../../runtime/machine/updates/open-update.ts';
import {
  type Content,
  makeContent,
  makeDevice,
  sha256,
} from '../../../runtime/machine/updates/testing/update.ts';
import { UpdateFile } from '../../../runtime/machine/updates/update-file.ts';
import { developmentKeys } from '../signing/development-keys.ts';
import { signerOf } from '../signing/signer.ts';
import { writePatch } from './write-patch.ts';
import { writeUpdate } from './write-update.ts';

const directory = t.testdir();
const cache = { directory: path.join(directory, 'cache') };
const { signFile, publicKeyPem } = signerOf(await developmentKeys());
const [updateKey, otherKey] = ['1a'.repeat(32), '2b'.repeat(32)];
const secret = `marked-secret-${randomBytes(16).toString('hex')}`;
const first = makeContent('1.0');
const second = {
  ...makeContent('2.0'),
  root: Buffer.from(first.root).fill(secret, 8192, 8192 + secret.length),
};

async function build(
  name: string,
  version: string,
  content: Content,
  key: string | undefined,
): Promise<string> {
  const workDirectory = path.join(directory, `${name}.work`);
  mkdirSync(workDirectory);
  const sources = (['root', 'verity', 'kernel'] as const).map((kind) => {
    writeFileSync(path.join(workDirectory, kind), content[kind]);
    return { kind, file: path.join(workDirectory, kind) };
  });
  const output = path.join(directory, name);
  const manifest = {
    name: 'edge',
    version,
    architecture: 'x86_64',
    target: 'cloud',
    rootHash: sha256(content.root),
  };
  await writeUpdate({
    cache,
    output,
    workDirectory,
    manifest,
    sources,
    sign: signFile,
    updateKey: key,
    isQuick: true,
  });
  return output;
}

async function patch(name: string, ...files: string[]): Promise<string> {
  const [from, to] = await Promise.all(files.map((file) => UpdateFile.open(file, publicKeyPem)));
  const output = path.join(directory, name);
  await writePatch({ from: from!, to: to!, output, cache, updateKey });
  await Promise.all([from!.close(), to!.close()]);
  return output;
}

/** Unpacks each zstd frame in the file. Zeros stand in for the old version, which a stranger lacks. */
function reveals(file: string): boolean {
  const bytes = readFileSync(file);
  const [magic, dictionary] = [Buffer.from('28b52ffd', 'hex'), Buffer.alloc(4 * 2 ** 20)];
  for (let at = bytes.indexOf(magic); at >= 0; at = bytes.indexOf(magic, at + 1))
    try {
      if (zstdDecompressSync(bytes.subarray(at), { dictionary }).includes(secret)) return true;
    } catch {}
  return bytes.includes(secret);
}

function machineWith(key: string | undefined) {
  const { device } = makeDevice();
  const slot = () =>
    readFileSync(path.join(device.paths.partitions, 'root-b')).subarray(0, second.root.length);
  const image = { ...device.image, publicKey: publicKeyPem, updateKey: key };
  return {
    slot,
    install: (file: string) => installUpdate(file, { ...device, image }, { retry: false, tell: () => {} }),
  };
}

const old = await build('old', '1.0', first, undefined);
const plain = await build('plain', '2.0', second, undefined);
const update = await build('update', '2.0', second, updateKey);
const plainPatch = await patch('plain-patch', old, plain);
const encryptedPatch = await patch('patch', old, update);

t.test('an update and a patch reveal no secret without the key', async (t) => {
  t.strictSame([plain, plainPatch].map(reveals), [true, true], 'the search finds it in plain files');
  t.strictSame([update, encryptedPatch].map(reveals), [false, false]);
});

t.test('encryption keeps builds reproducible, and patches small', async (t) => {
  t.ok(readFileSync(await build('again', '2.0', second, updateKey)).equals(readFileSync(update)));
  t.ok(readFileSync(await patch('patch-again', old, update)).equals(readFileSync(encryptedPatch)));
  t.ok(statSync(encryptedPatch).size < statSync(plainPatch).size + 300);
});

for (const [name, file] of Object.entries({ update, patch: encryptedPatch }))
  t.test(`only a machine with the key installs an encrypted ${name}`, async (t) => {
    await checkUpdateFile(file, [publicKeyPem]);
    const [own, other, none] = [machineWith(updateKey), machineWith(otherKey), machineWith(undefined)];
    t.strictSame(await own.install(file), { kind: 'installed', version: '2.0' });
    t.ok(own.slot().equals(second.root));
    const before = other.slot();
    await t.rejects(other.install(file), { code: 'otherKey', message: /--from-keys/ });
    t.ok(other.slot().equals(before), 'the other slot is untouched');
    await t.rejects(none.install(file), { code: 'otherKey', message: /--plain/ });
    const changed = readFileSync(file);
    changed[changed.length - 20]! ^= 1;
    writeFileSync(`${file}.changed`, changed);
    await t.rejects(machineWith(updateKey).install(`${file}.changed`), { code: 'damaged' });
  });
