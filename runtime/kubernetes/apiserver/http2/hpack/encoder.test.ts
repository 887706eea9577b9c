import t from 'tap';
import { encodeHeaders } from './encoder.ts';

t.test('encodeHeaders writes literals, and leaves out the headers of the connection', async (t) => {
  const block = encodeHeaders(200, { 'X-A': ['1', '2'], connection: 'close' }, 'now');
  t.equal(block.toString('latin1'), '\x20\x0e\x03200\0\x03x-a\x011\0\x03x-a\x012\x0f\x12\x03now');
});

t.test('encodeHeaders refuses a header that could add another one behind a proxy', async (t) => {
  t.throws(() => encodeHeaders(200, { location: '/\r\nset-cookie: a' }, 'now'), /"location" cannot be sent/);
  t.throws(() => encodeHeaders(200, { 'a b': 'c' }, 'now'), /"a b" cannot be sent/);
});
