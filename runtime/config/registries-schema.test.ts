import { rootCertificates } from 'node:tls';
import t from 'tap';
import { checkPartialConfig } from './partial.ts';

const ca = rootCertificates[0];
const check = (...registries: object[]) => checkPartialConfig(JSON.stringify({ registries }), 'file');

t.test('registries accepts hosts, mirrors and a CA', async (t) => {
  t.same(check({ host: '[::1]:5000', ca }, { host: '*', mirrors: ['http://a:5000/v2/hub/'] }), []);
});

t.test('registries names each fault, and shows no secret', async (t) => {
  for (const [entry, message] of [
    [{ host: '../etc' }, /host: must be a host/],
    [{ host: 'a:70000' }, /host: must be a host/],
    [{ host: 'https://me:s3cret@a' }, /host: must be a host/],
    [{ host: 'a', mirrors: ['https://me:s3cret@b'] }, /without user and password/],
    [{ host: 'a', mirrors: ['https://b/"]'] }, /must be a URL/],
    [{ host: 'a', login: 'me:s3cret' }, /name of a Secret/],
    [{ host: 'a', ca: 'ca.pem' }, /must be a certificate/],
    [{ host: 'a', ca: 's3cret -----BEGIN PRIVATE KEY-----' }, /contains a private key/],
    [{ host: 'a', ca, plainHttp: true }, /cannot be combined/],
    [{ host: 'a', fallback: false }, /needs at least one/],
    [{ host: '*', login: 'a' }, /needs one host/],
  ] as const) {
    t.throws(() => check(entry), { message });
    t.throws(() => check(entry), { message: /^(?!.*s3cret)/s });
  }
  t.throws(() => check({ host: 'a' }, { host: 'a' }), /listed twice/);
});
