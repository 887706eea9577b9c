import t from 'tap';
import { microcodeArchive } from './microcode.ts';

function update(mark: number, sizeBytes: number, stated = sizeBytes): Buffer {
  const bytes = Buffer.alloc(sizeBytes, mark);
  bytes.writeUInt32LE(stated, 32);
  return bytes;
}
const archiveOf = async (tree: string, withXeons = false) =>
  Buffer.from(await microcodeArchive(tree, { withXeons, sourceDateEpoch: 0 }));

t.test('microcodeArchive has each update once, aligned, and the large ones on request', async (t) => {
  const [old, shared, early, xeon] = [
    update(1, 2048, 0),
    update(2, 1024),
    update(3, 1024),
    update(4, 2 ** 20),
  ];
  const firmware = {
    'intel-ucode': {
      '06-01-01': Buffer.concat([old, shared]),
      '06-01-02': shared,
      '06-4f-01.initramfs': early,
      '06-8f-08': xeon,
    },
    'amd-ucode': { 'microcode_amd.bin': 'first', 'microcode_amd_fam19h.bin': 'second', README: 'no' },
  };
  const tree = t.testdir({ usr: { lib: { firmware } } });
  const archive = await archiveOf(tree);
  t.equal(archive.indexOf(Buffer.concat([old, shared, early, Buffer.from('070701')])) % 16, 0);
  t.match(archive.toString('latin1'), /kernel\/x86\/microcode\/AuthenticAMD\.bin\0+firstsecond\0/);
  t.ok((await archiveOf(tree, true)).includes(xeon));
  t.equal((await archiveOf(`${tree}/usr`)).length, 0, 'no packages, no archive');
});

t.test('microcodeArchive refuses a truncated update', async (t) => {
  const firmware = { 'intel-ucode': { '06-01-01': update(1, 1024, 4096) } };
  await t.rejects(archiveOf(t.testdir({ usr: { lib: { firmware } } })), { code: 'damaged-input' });
});
