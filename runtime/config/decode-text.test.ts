import t from 'tap';
import { fc } from '../testing/fast-check.ts';
import { decodeText, encodeText } from './decode-text.ts';

const text = 'cluster:\n  secret: Küchengeheimnis-2026 🔑\n';

t.test('decodeText uses the encoding of the byte-order mark, or UTF-8 without a mark', async (t) => {
  const bigEndian = encodeText(`\uFEFF${text}`, 'utf16be');
  t.same(decodeText(Buffer.from(text)), { kind: 'text', text, encoding: 'utf8' });
  t.same(decodeText(Buffer.from(`\uFEFF${text}`)), { kind: 'text', text, encoding: 'utf8' });
  t.same(decodeText(Buffer.from(`\uFEFF${text}`, 'utf16le')), { kind: 'text', text, encoding: 'utf16le' });
  t.same(decodeText(bigEndian), { kind: 'text', text, encoding: 'utf16be' });
  t.same([...bigEndian.subarray(0, 4)], [0xfe, 0xff, 0x00, 0x63]);
  t.match(decodeText(new Uint8Array()), { kind: 'text', text: '' });
  t.match(
    decodeText(Buffer.from('# a\rb: 1\r')),
    { text: '# a\nb: 1\n' },
    'line ends of old Macintosh programs are replaced',
  );
});

t.test('decodeText refuses other encodings and file formats, and names the line', async (t) => {
  const utf32 = Buffer.from(Uint32Array.of(0xfeff, 0x61).buffer);
  const cases: readonly (readonly [Buffer, number, RegExp])[] = [
    [Buffer.from('a: 1\nb: 2\nc: K\xfcche\n', 'latin1'), 3, /^this file is not UTF-8; save it as UTF-8$/],
    [utf32, 1, /is UTF-32/],
    [Buffer.from(utf32).swap32(), 1, /is UTF-32/],
    [Buffer.from(text, 'utf16le'), 1, /UTF-16 without a byte-order mark/],
    [encodeText(text, 'utf16be'), 1, /UTF-16 without a byte-order mark/],
    [Buffer.from('\uFEFFa: 1\nb: 2\n', 'utf16le').subarray(0, -1), 2, /begins as UTF-16 and is damaged/],
    [Buffer.from('\uFEFFa: 1\nb: \ud800 2\nc: 3\n', 'utf16le'), 2, /begins as UTF-16 and is damaged/],
    [Buffer.from('a: 1\nb: \0\n'), 2, /zero byte/],
    [Buffer.from('PK\x03\x04\x14', 'latin1'), 1, /\.xlsx/],
    [Buffer.from('{\\rtf1\\ansi'), 1, /formatted document/],
  ];
  for (const [bytes, line, problem] of cases)
    t.match(decodeText(bytes), { kind: 'undecodable', line, problem }, String(problem));
});

t.test('decodeText returns well-formed text unchanged, and a result for any bytes', async () => {
  const encodings = fc.constantFrom('utf8', 'utf16le', 'utf16be');
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), encodings, (some, encoding) => {
      const decoded = decodeText(encodeText(`\uFEFF${some}`, encoding as 'utf8'));
      const isOddity = some.includes('\0') || (some.includes('\r') && !some.includes('\n'));
      return (
        isOddity || (decoded.kind === 'text' && decoded.text === some.toWellFormed()) || !some.isWellFormed()
      );
    }),
  );
  await fc.assert(
    fc.property(fc.uint8Array(), (bytes) => ['text', 'undecodable'].includes(decodeText(bytes).kind)),
  );
});
