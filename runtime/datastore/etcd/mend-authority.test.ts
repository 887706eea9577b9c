import path from 'node:path';
import t, { type Test } from 'tap';
import { shortDirectory } from '../testing/etcd-face.ts';
import { RawClient } from '../testing/raw-client.ts';
import { openSoloStore } from '../testing/solo-store.ts';
import { mendAuthority } from './mend-authority.ts';
import { codec } from './messages.ts';
import { startEtcdServer } from './server.ts';

t.test(
  'mendAuthority replaces the slashes in an `:authority` that is a path, and changes nothing else',
  async (t) => {
    const plain = Buffer.concat([
      Buffer.from([0x83, 0x41, 6]),
      Buffer.from('/a/b:1'),
      Buffer.from([0x44, 2]),
      Buffer.from('/p'),
    ]);
    t.ok(mendAuthority(plain));
    t.equal(plain.toString('latin1').slice(3, 9), '-a-b:1');
    t.equal(plain.toString('latin1').slice(-2), '/p', 'the slash in `:path` stays');
    // "www.example.com" from RFC 7541, C.4.1, which has no slashes.
    const example = Buffer.from('828684418cf1e3c2e5f23a6ba0ab90f4ff', 'hex');
    const before = Buffer.from(example);
    t.notOk(mendAuthority(example));
    t.same(example, before);
    for (const odd of ['', '41', '41ff', '40', '0184', 'ffffffffff'])
      t.notOk(mendAuthority(Buffer.from(odd, 'hex')), `"${odd}"`);
  },
);

t.test('the server accepts a path as the authority, and a first call that comes late', async (t) => {
  const directory = shortDirectory(t as Test);
  const { store } = await openSoloStore(t as Test, path.join(directory, 'data'));
  const socket = path.join(directory, 'etcd.sock');
  const server = await startEtcdServer({ store, socket });
  t.teardown(() => server.close());
  const request = codec('RangeRequest').encodeFramed({ key: Buffer.from('a') });
  // The last path contains all printable ASCII characters except the space. The first two are sent without
  // Huffman coding, because the coding would not make them shorter.
  const ascii = String.fromCharCode(...Array.from({ length: 94 }, (_, index) => 33 + index));
  const paths = ['/R~un/x', '/~?', '/run/user@site/a+b#1/~trivet/etcd.sock', `/run/${ascii}/etcd.sock`];
  for (const authority of [socket, 'unix:///run/trivet/etcd.sock', 'localhost', ...paths]) {
    using client = new RawClient(socket);
    for (let call = 0; call < 3; call += 1) {
      const answer = await client.send('KV/Range', request, { ':authority': authority });
      t.equal(answer.code, 0, `${authority}, call ${call}`);
    }
  }
  using idle = new RawClient(socket);
  await new Promise((resolve) => setTimeout(resolve, 500));
  t.equal(
    (await idle.send('KV/Range', request)).code,
    0,
    'a client that sends its first call later is served too',
  );
});
