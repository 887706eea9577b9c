import t from 'tap';
import { HeaderDecoder } from './decoder.ts';

const newDecoder = () => new HeaderDecoder({ maxHeaderBytes: 10_000, maxHeaderFields: 100 });

function decode(decoder: HeaderDecoder, hex: string): string[] | undefined {
  return decoder.decode(Buffer.from(hex, 'hex'))?.map(({ name, value }) => `${name}=${value}`);
}

t.test('HeaderDecoder reads the requests of RFC 7541, C.4', async (t) => {
  const decoder = newDecoder();
  const first = [':method=GET', ':scheme=http', ':path=/', ':authority=www.example.com'];
  t.same(decode(decoder, '828684418cf1e3c2e5f23a6ba0ab90f4ff'), first);
  t.same(decode(decoder, '828684be5886a8eb10649cbf'), [...first, 'cache-control=no-cache']);
  t.same(decode(decoder, '828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf'), [
    ':method=GET',
    ':scheme=https',
    ':path=/index.html',
    ':authority=www.example.com',
    'custom-key=custom-value',
  ]);
});

t.test('HeaderDecoder evicts the oldest fields, and keeps none that is larger than the table', async (t) => {
  const decoder = newDecoder();
  // A table of 68 bytes holds two of these fields.
  t.same(decode(decoder, '3f25400161013140016201324001630133'), ['a=1', 'b=2', 'c=3']);
  t.same(decode(decoder, 'bebf'), ['c=3', 'b=2']);
  t.throws(() => decode(decoder, 'c0'), /no field 64/);
  t.same(decode(decoder, `7e28${'78'.repeat(40)}`), [`c=${'x'.repeat(40)}`]);
  t.throws(() => decode(decoder, 'be'), /no field 62/);
});

t.test('HeaderDecoder refuses invalid blocks', async (t) => {
  const blocks = {
    '80': /no field 0/,
    ff: /ends within a field/,
    '0001': /ends within a string/,
    ffffffffff7f: /too large/,
    '3fe21f': /at most 4096 bytes/,
    '8220': /changes after a field/,
    '048100': /wrong padding/,
    '0481ff': /wrong padding/,
    '0484ffffffff': /end-of-string/,
  };
  for (const [hex, message] of Object.entries(blocks))
    t.throws(() => decode(newDecoder(), hex), { code: 'compression', message });
});

t.test('a name from the table is as valid or invalid as when it was added', async (t) => {
  const fields = newDecoder().decode(Buffer.from('40014101317e013240016101317e01327e010a', 'hex'));
  t.same(
    fields?.map(({ name, isValid }) => `${name} ${isValid}`),
    ['A false', 'A false', 'a true', 'a true', 'a false'],
  );
});
