/** Encrypted backup files, against Debian's age. */
import { execFileSync } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import t from 'tap';
import { debianFiles } from '../../../image/builder/packages/testing/debian-programs.ts';
import { identitiesOf, recipientsOf } from '../../cli/backup/file-keys.ts';
import { Input } from '../../cli/words/command.ts';
import { decrypting, encrypting } from '../../cluster/backup/age.ts';
import { openBackup, writeBackup } from '../../cluster/backup/backup-file.ts';
import { plainBytes } from '../../cluster/backup/byte-file.ts';

t.setTimeout(300_000);
const directory = t.testdir();
const programs = await debianFiles('age');
const age = (name: string, words: string[], input: Buffer | string = '') =>
  execFileSync(`${programs}/usr/bin/${name}`, words, { input, stdio: 'pipe' });
const [file, identity] = [`${directory}/file`, `${directory}/identity`];
age('age-keygen', ['-o', identity]);
const [recipient = '', other = ''] = [readFileSync(identity), age('age-keygen', [])].map((key) =>
  String(age('age-keygen', ['-y'], key)).trim(),
);
const recipients = recipientsOf(new Input([], { encryptTo: [other, recipient] }))!;
const identities = identitiesOf(new Input([], { identity }), () => 'no agent is asked');

async function read(sealed: Buffer): Promise<Buffer> {
  writeFileSync(file, sealed);
  await using handle = await open(file);
  const content = await decrypting(plainBytes(handle), identities);
  return await content.readAt(0, await content.size());
}

t.test('age and Trivet read each other’s files, also at the ends of chunks', async (t) => {
  for (const size of [0, 1, 65_535, 65_536, 65_537, 131_072, 200_000]) {
    const plain = randomBytes(size);
    await using handle = await open(file, 'w+');
    const sink = await encrypting(plainBytes(handle), recipients);
    for (const piece of [plain.subarray(0, 7), plain.subarray(7)]) await sink.append(piece);
    t.ok((await sink.readAt(size >> 1, size)).equals(plain.subarray(size >> 1)));
    await sink.finish();
    t.ok(age('age', ['-d', '-i', identity, file]).equals(plain));
    t.ok((await read(age('age', ['-r', recipient], plain))).equals(plain));
  }
});

t.test('a changed file, a short file and a wrong key are refused', async (t) => {
  const sealed = age('age', ['-r', recipient], randomBytes(131_072));
  await t.rejects(read(sealed.subarray(0, -65_552)), /damaged or cut off/);
  await t.rejects(read(Buffer.from(sealed).fill(0, 999, 1020)), /damaged or cut off/);
  await t.rejects(read(age('age', ['-r', other])), /another key/);
  const mistyped = recipient.replace(/.$/, (last) => (last === 'q' ? 'p' : 'q'));
  t.throws(() => recipientsOf(new Input([], { encryptTo: mistyped })), /typing errors/);
});

t.test('a backup with a passphrase opens with it, also in age', { timeout: 120_000 }, async (t) => {
  const state = Buffer.from('the datastore');
  const names = { clusterName: 'shop', clusterId: '', node: '', version: '', madeAt: '' };
  const header = {
    ...names,
    index: 1,
    revision: 1,
    quorum: true,
    apiKeys: null,
    sizeBytes: state.length,
    digest: hash('sha256', state),
  };
  const keys = { keys: [], passphrase: 'sesame' };
  await writeBackup(file, header, async () => state, { overwrite: true, encryptFor: keys });
  await t.rejects(openBackup(file), /encrypted: add --identity/);
  // age reads a passphrase only from a terminal.
  execFileSync('script', ['-qec', `${programs}/usr/bin/age -d -o clear file`, '/dev/null'], {
    cwd: directory,
    input: 'sesame\n',
  });
  for (const backup of [await openBackup(file, keys), await openBackup(`${directory}/clear`)]) {
    t.strictSame(await backup.read(0), state);
    await backup.close();
  }
});
