import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { runForeign, sparseFile } from '../../../builder/disk/testing/small-disk.ts';
import { planRootFile } from './root-file.ts';

t.test('planRootFile adds and replaces files that mtools reads and fsck.fat accepts', async (t) => {
  const directory = t.testdir({ old: 'an old secret '.repeat(200), other: 'other' });
  const file = path.join(directory, 'fat');
  sparseFile(file, 34 << 20, []);
  runForeign('mkfs.fat', '-F', '32', '-s', '1', '-n', 'BOOT', file);
  for (const name of ['deleted-with-a-long-name', 'a name of more than one piece', 'machine.yamx'])
    runForeign('mcopy', '-i', file, path.join(directory, 'other'), `::${name}`);
  runForeign('mcopy', '-i', file, path.join(directory, 'old'), '::Trivet.YAML');
  runForeign('mdel', '-i', file, '::deleted-with-a-long-name');
  const volume = readFileSync(file);
  const plan = (name: string, content: Buffer) =>
    planRootFile((at, length) => volume.subarray(at, at + length), name, content);
  // The root directory must grow, because these names need more than one cluster.
  const files = {
    'trivet.yaml': 'new',
    'machine.yaml': 'name: é\n',
    ...Object.fromEntries(
      [0, 1, 511, 512, 513, 1024, 70_000].map((size) => [`s${size}.yaml`, ''.padEnd(size, 'abcdefg')]),
    ),
  };
  for (const [name, text] of Object.entries(files)) {
    const writes = plan(name, Buffer.from(text));
    if (typeof writes === 'string') throw new Error(writes);
    for (const { at, bytes } of writes) volume.set(bytes, at);
  }
  writeFileSync(file, volume);
  t.match(runForeign('fsck.fat', '-n', file), /^fsck.*\n.*: 12 files.*\n$/);
  for (const [name, text] of Object.entries({
    ...files,
    'a name of more than one piece': 'other',
    'machine.yamx': 'other',
  }))
    t.equal(runForeign('mtype', '-i', file, `::${name}`), text, name);
  t.notOk(volume.includes('old secret'));
  t.equal(plan('large.yaml', volume), 'full');
  volume.fill(0, 512);
  t.equal(plan('trivet.yaml', Buffer.alloc(1)), 'damaged');
});
