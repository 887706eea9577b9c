import t from 'tap';
import { cleanSerial } from '../vouchers/format/clean-serial.ts';

t.test('cleanSerial accepts serial numbers, and removes zero bytes and line breaks', async (t) => {
  t.equal(
    cleanSerial('10000000a1b2c3d4\0'),
    '10000000a1b2c3d4',
    'a device tree ends the text with a zero byte',
  );
  t.equal(cleanSerial('VMware-56 4d 0a\n'), 'VMware-56 4d 0a');
});

t.test('cleanSerial refuses placeholders, and texts that are empty, too long or not ASCII', async (t) => {
  for (const text of [
    '',
    '\n',
    '0',
    '0000',
    'None',
    'To be filled by O.E.M.',
    'Default string',
    'Not Specified',
    'é',
    'x'.repeat(65),
  ])
    t.equal(cleanSerial(text), null, JSON.stringify(text));
});
