import t from 'tap';
import { orderEntries } from './file-entries.ts';

t.test('orderEntries gives a new version three tries, and then the good one', async (t) => {
  const names = { a: 'trivet-a.efi', b: 'trivet-b+3.efi' };
  const started = Array.from({ length: 5 }, () => {
    const { slot, nextName } = orderEntries([
      { name: names.a, version: '1.9' },
      { name: names.b, version: '1.10' },
    ])[0]!;
    names[slot] = nextName;
    return nextName;
  });
  t.strictSame(started, [
    'trivet-b+2-1.efi',
    'trivet-b+1-2.efi',
    'trivet-b+0-3.efi',
    'trivet-a.efi',
    'trivet-a.efi',
  ]);
});
