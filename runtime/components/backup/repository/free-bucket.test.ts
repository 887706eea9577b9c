import t from 'tap';
import { unusedPacksIn } from './free-bucket.ts';

const pack = (prefix: string, rest = '0') => prefix.padEnd(64, rest);

t.test(
  'only the packs that restic would remove are deleted, and none whose short ID is ambiguous',
  async (t) => {
    const report = `Would have removed the following unreferenced packs:
{aaaaaaaa}

Would have repacked and removed the following packs:
{bbbbbbbb}

Would have removed the following no longer used packs:
{cccccccc dddddddd eeeeeeee}
`;
    const packs = [
      ...['aaaaaaaa', 'bbbbbbbb', 'cccccccc', 'dddddddd'].map((one) => pack(one)),
      pack('dddddddd', '1'),
    ];
    t.strictSame(unusedPacksIn(report, packs), [pack('aaaaaaaa'), pack('cccccccc')]);
    t.strictSame(unusedPacksIn('another wording\n{aaaaaaaa}', packs), []);
  },
);
