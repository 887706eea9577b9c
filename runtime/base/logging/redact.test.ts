import t from 'tap';
import { fc } from '../../testing/fast-check.ts';
import { redact } from './redact.ts';

t.test('redact removes all credentials of machines and people', async (t) => {
  const hex = '0123456789abcdef0123456789abcdef';
  const secrets = [
    `t1-01234567-${hex}-${hex}`,
    `v1.${'a'.repeat(40)}.${'b'.repeat(86)}.${'c'.repeat(43)}`,
    'eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJ4In0.c2lnbmF0dXJl',
    '-----BEGIN PRIVATE KEY-----\nMIG\n-----END PRIVATE KEY-----',
  ];
  for (const secret of secrets) t.equal(redact(`a ${secret} b`), 'a (removed) b');
  t.equal(redact('version 1.2.3, node b76f0fda'), 'version 1.2.3, node b76f0fda');
});

t.test('redact keeps the server of a URL, and the sentence around it', async (t) => {
  for (const [text, expected = text] of [
    ['It fails (https://a.test:8/b?c=d).', 'It fails (https://a.test:8/(removed)).'],
    ['https://a.test/b.tar.sig: missing', 'https://a.test/(removed).sig: missing'],
    ['https://a.test/b c.tar?token=d', 'https://a.test/(removed) c.tar?(removed)'],
    ['postgres://me:p@ss@db/shop', 'postgres://db/shop'],
    ['Use s3:https://HOST/BUCKET/PATH, or https://a.test/.'],
  ] as [string, string?][])
    t.strictSame([redact(text), redact(expected)], [expected, expected]);
});

t.test('redact leaves JSON valid', async () => {
  const unit = fc.constantFrom('https://', 'a', '/', '?a=', '@', '"', '\\', '\n', '\0', ' ', ')', '.');
  const staysValid = (text: string) => void JSON.parse(redact(JSON.stringify([text, JSON.stringify(text)])));
  await fc.assert(fc.property(fc.string({ unit }), staysValid), { numRuns: 5_000 });
});
