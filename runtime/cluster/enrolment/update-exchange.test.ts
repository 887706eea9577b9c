/** Machines on shelves send and expect these bytes. Never change them to make this test pass. */
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { alpn } from '../../peers/alpn.ts';
import { strangerFrameLimitBytes } from '../../peers/frames.ts';
import { serveRpc } from '../../peers/rpc.ts';
import { deriveSecretKeys, enrolmentCipher } from '../../peers/secret.ts';
import { helloSchema } from './enrolment.ts';
import { updateAnswerSchema, updateMethod, updateRequestSchema } from './update-exchange.ts';

const hash = 'ab'.repeat(32);
const machine =
  '"publicKey":"PEM","serial":null,"proof":null,"protocol":2,"image":{"name":"shop","architecture":"x86_64","target":"cloud","version":"1","root":0}';
const update = `"update":{"version":"2","sha256":"${hash}","sizeBytes":3}`;
const exchanges = [
  [
    `\x00\x00\x00\xbb\x00\x00\x00\xb7{"id":1,"method":"update","params":{${machine}}}`,
    `\x00\x00\x00\x95\x00\x00\x00\x91{"id":1,"result":{${update},"roots":[]}}`,
  ],
  [
    `\x00\x00\x01\x1b\x00\x00\x01\x17{"id":2,"method":"update","params":{${machine},"read":{"sha256":"${hash}","offset":0}}}`,
    `\x00\x00\x00\xa2\x00\x00\x00\x9b{"id":2,"result":{${update},"bytes":{"$bytes":3}}}abc`,
  ],
] as const;

t.test('a member answers the frozen requests with the frozen bytes', async (t) => {
  const written: Buffer[] = [];
  const stream = new Duplex({ read: () => {}, write: (bytes, _, done) => done(void written.push(bytes)) });
  serveRpc(stream, strangerFrameLimitBytes, async (method, params) => {
    t.equal(method, updateMethod);
    const more = updateRequestSchema.parse(params).read ? { bytes: Buffer.from('abc') } : { roots: [] };
    return updateAnswerSchema.parse({ update: { version: '2', sha256: hash, sizeBytes: 3 }, ...more });
  });
  for (const [request, answer] of exchanges) {
    stream.push(Buffer.from(request, 'latin1'));
    await setImmediate();
    t.equal(Buffer.concat(written.splice(0)).toString('latin1'), answer);
  }
});

t.test('the connection and the greeting that lead to the exchange stay the same', async (t) => {
  const { identity, preSharedKey } = deriveSecretKeys('shop', 'a secret for this test');
  t.strictSame(
    [alpn.enrolment, enrolmentCipher, strangerFrameLimitBytes, identity, preSharedKey.toString('hex')],
    [
      'trivet-enrol/1',
      'ECDHE-PSK-CHACHA20-POLY1305',
      65_536,
      'trivet/shop',
      '4b68994defb8db8fe5eb5aae899aaa255c63be222b6825cef980447d5969c063',
    ],
  );
  const hello = { id: '0123456789abcdef', name: 'a', port: 1, clusterId: null, blanks: [] };
  const whole = { ...hello, predecessors: [], proof: null, charter: null };
  t.has(helloSchema.parse(whole), whole);
});
