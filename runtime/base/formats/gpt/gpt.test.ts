import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { decodeTable, encodeTable, guidBytes, guidText, type PartitionTable } from './gpt.ts';

const table: PartitionTable = {
  diskGuid: '11111111-2222-4333-8444-555555555555',
  partitions: [
    {
      name: 'esp',
      type: 'c12a7328-f81f-11d2-ba4b-00a0c93ec93b',
      guid: '11111111-2222-4333-8444-555555555501',
      firstLba: 2048,
      sectors: 4096,
    },
    {
      name: 'root-a',
      type: '4f68bce3-e8cd-4db1-96e7-fbcaf984b709',
      guid: '11111111-2222-4333-8444-555555555502',
      firstLba: 6144,
      sectors: 8192,
    },
  ],
};
const diskSectors = 16384;

t.test('encodeTable writes the bytes that sgdisk -v has verified', async (t) => {
  const { primary, backup } = encodeTable(table, diskSectors);
  t.equal(primary.length, 34 * 512);
  t.equal(backup.length, 33 * 512);
  t.equal(
    Buffer.from(primary.subarray(446, 462)).toString('hex'),
    '00000200eeffffff01000000ff3f0000',
    'the master boot record has the protective entry',
  );
  t.equal(
    Buffer.from(primary.subarray(512, 512 + 92)).toString('hex'),
    [
      '4546492050415254000001005c000000',
      Buffer.from(primary.subarray(528, 532)).toString('hex'),
      '00000000',
      '0100000000000000ff3f000000000000',
      '2200000000000000de3f000000000000',
      '11111111222233438444555555555555',
      '02000000000000008000000080000000',
      Buffer.from(primary.subarray(600, 604)).toString('hex'),
    ].join(''),
  );
  const entry = Buffer.from(primary.subarray(1024, 1024 + 64)).toString('hex');
  t.equal(
    entry,
    '28732ac11ff8d211ba4b00a0c93ec93b11111111222233438444555555555501' +
      '0008000000000000ff170000000000000000000000000000650073007000' +
      '0000',
  );
  const digest = createHash('sha256').update(primary).update(backup).digest('hex');
  t.equal(digest, '9253df78130bbd9e6dcfbd70310bf7c991aa1dca1472d180a2c503aa59c55547');
});

t.test('encodeTable shows a Raspberry Pi’s boot partition to firmware that cannot read GPT', async (t) => {
  const [esp, root] = table.partitions as [(typeof table.partitions)[0], (typeof table.partitions)[0]];
  const boot = { ...esp, type: 'ebd0a0a2-b9e5-4433-87c0-68b6b72699c7' };
  const pi = { ...table, partitions: [boot, root] };
  const { primary } = encodeTable(pi, diskSectors);
  t.equal(
    Buffer.from(primary.subarray(446, 510)).toString('hex'),
    ['00feffff0cffffff0008000000100000', '00000200eeffffff01000000ff070000', '00'.repeat(32)].join(''),
    'the FAT partition comes first, then the GPT',
  );
  t.same(decodeTable(primary), pi);
  // Read the table with other programs: partx follows the kernel's rules, and blkid names the kind of table.
  const file = path.join(t.testdir({}), 'disk');
  writeFileSync(file, primary);
  truncateSync(file, diskSectors * 512);
  const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
  const run = (program: string, ...words: string[]) =>
    execFileSync(program, words, { env, encoding: 'utf8' });
  t.match(run('blkid', '--probe', '--output', 'export', file), /^PTTYPE=gpt$/m);
  t.match(
    run('partx', '--show', '--noheadings', '--output', 'START,NAME', file),
    /^ *2048 esp *\n *6144 root-a *\n$/,
  );
});

t.test('decodeTable reads what encodeTable wrote', async (t) => {
  const start = Buffer.from(encodeTable(table, diskSectors).primary);
  const before = Buffer.from(start);
  t.same(decodeTable(start), table);
  t.ok(start.equals(before), 'decodeTable does not change its input');
});

t.test('decodeTable refuses damaged and truncated tables', async (t) => {
  for (const [at, message] of [
    [512, /no GUID partition table/],
    [512 + 60, /header is damaged/],
    [1024 + 130, /entries are damaged/],
  ] as const) {
    const damaged = Buffer.from(encodeTable(table, diskSectors).primary);
    damaged[at]! ^= 1;
    t.throws(() => decodeTable(damaged), message);
  }
  t.throws(() => decodeTable(new Uint8Array(512)), /too short/);
});

t.test('encodeTable refuses partitions that overlap or do not fit', async (t) => {
  const [first, second] = table.partitions as [(typeof table.partitions)[0], (typeof table.partitions)[0]];
  const overlapping = { ...table, partitions: [first, { ...second, firstLba: 4000 }] };
  t.throws(() => encodeTable(overlapping, diskSectors), /root-a overlaps/);
  t.throws(() => encodeTable(table, 14336 + 10), /no space for the backup table/);
});

t.test('guidText undoes guidBytes, and guidBytes refuses text that is not a GUID', async (t) => {
  const guid = '00112233-4455-6677-8899-aabbccddeeff';
  t.equal(Buffer.from(guidBytes(guid)).toString('hex'), '33221100554477668899aabbccddeeff');
  t.equal(guidText(guidBytes(guid)), guid);
  t.throws(() => guidBytes('no'), /not a lower-case GUID/);
});
