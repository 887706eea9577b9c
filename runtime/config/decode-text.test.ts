import t from 'tap';
import { fc } from '../testing/fast-check.ts';
import { decodeText } from './decode-text.ts';

function encodeText(text: string, encoding: string): Buffer {
  const bytes = Buffer.from(text, encoding === 'utf8' ? 'utf8' : 'utf16le');
  return encoding === 'utf16be' ? bytes.swap16() : bytes;
}

const text = 'cluster:\n  secret: Küchengeheimnis-2026 🔑\n';

t.test('decodeText uses the encoding of the byte-order mark, or UTF-8 without a mark', async (t) => {
  const bigEndian = encodeText(`\uFEFF${text}`, 'utf16be');
  t.same(decodeText(Buffer.from(text)), { kind: 'text', text, encoding: 'utf-8' });
  t.same(decodeText(Buffer.from(`\uFEFF${text}`)), { kind: 'text', text, encoding: 'utf-8' });
  t.same(decodeText(Buffer.from(`\uFEFF${text}`, 'utf16le')), { kind: 'text', text, encoding: 'utf-16le' });
  t.same(decodeText(bigEndian), { kind: 'text', text, encoding: 'utf-16be' });
  t.same([...bigEndian.subarray(0, 4)], [0xfe, 0xff, 0x00, 0x63]);
  t.match(decodeText(new Uint8Array()), { kind: 'text', text: '' });
  t.match(decodeText(Buffer.from('# a\rb: 1\r')), { text: '# a\nb: 1\n' }, 'CR alone ends a line too');
});

t.test('decodeText refuses other encodings and file formats, and names the line', async (t) => {
  const utf32 = Buffer.from(Uint32Array.of(0xfeff, 0x61).buffer);
  const notUtf8 = /^this file is not UTF-8; save it as UTF-8$/;
  const cases: readonly (readonly [Buffer, number, RegExp])[] = [
    [Buffer.from('a: 1\nb: 2\nc: K\xfcche\n', 'latin1'), 3, notUtf8],
    [utf32, 1, notUtf8],
    [Buffer.from(utf32).swap32(), 1, notUtf8],
    [Buffer.from('a: 1\n', 'utf16le'), 1, notUtf8],
    [encodeText('a: 1\n', 'utf16be'), 1, notUtf8],
    [Buffer.from('\uFEFFa: 1\nb: 2\n', 'utf16le').subarray(0, -1), 2, notUtf8],
    [Buffer.from('\uFEFFa: 1\nb: \ud800 2\nc: 3\n', 'utf16le'), 2, notUtf8],
    [Buffer.from('a: 1\nb: \0\n'), 2, notUtf8],
    [Buffer.from('PK\x03\x04\x14\0', 'latin1'), 1, notUtf8],
  ];
  for (const [bytes, line, problem] of cases)
    t.match(decodeText(bytes), { kind: 'undecodable', line, problem }, String(problem));
});

t.test('decodeText returns well-formed text unchanged, and a result for any bytes', async () => {
  const encodings = fc.constantFrom('utf8', 'utf16le', 'utf16be');
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), encodings, (some, encoding) => {
      const decoded = decodeText(encodeText(`\uFEFF${some}`, encoding));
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
