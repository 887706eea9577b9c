import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import t, { type Test } from 'tap';
import { installUpdate } from './install.ts';
import { OfferedUpdate, offerUpdate } from './offered-update.ts';
import { makeContent, makeDevice, makeUpdate } from './testing/update.ts';

/** Connects two sockets, as the agent's relay connects an operator with the device's service. */
async function connect(t: Test): Promise<{ readonly operator: net.Socket; readonly device: net.Socket }> {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => void server.close());
  const accepted = new Promise<net.Socket>((resolve) => server.once('connection', resolve));
  const operator = net.connect((server.address() as net.AddressInfo).port, '127.0.0.1');
  const device = await accepted;
  for (const socket of [operator, device]) t.teardown(() => void socket.destroy());
  return { operator, device };
}

function offerOf(bytes: Uint8Array) {
  return { name: 'x.update', sizeBytes: bytes.length, retry: false, restart: false };
}

t.test('a device installs an update that it reads from the operator’s file', async (t) => {
  const { device, directory } = makeDevice();
  t.teardown(() => rmSync(directory, { recursive: true }));
  const sockets = await connect(t);
  const bytes = Buffer.from(makeUpdate({ version: '2.0' }));
  const told: string[] = [];
  const reads: number[] = [];
  sockets.operator.write(`${JSON.stringify({ method: 'operator', params: { name: 'ada' } })}\n`);
  const operator = offerUpdate(
    sockets.operator,
    offerOf(bytes),
    async (offset, length) => {
      reads.push(offset);
      return bytes.subarray(offset, offset + length);
    },
    (sentence) => told.push(sentence),
  );
  const offered = await OfferedUpdate.receive(sockets.device);
  t.match(offered.offer, { name: 'x.update', sizeBytes: bytes.length });
  const tell = (sentence: string): void => offered.tell(sentence);
  t.same(await installUpdate(offered, device, { retry: false, tell }), { kind: 'installed', version: '2.0' });
  await offered.end(true, 'Done.');
  t.same(await operator, { ok: true, message: 'Done.' });
  t.match(told, [/Version 2\.0 is for this machine/, /Writing version 2\.0 to slot b/]);
  t.ok(reads.filter((offset) => offset > 0).length > new Set(reads).size, 'the file is read twice');
  const written = readFileSync(path.join(device.paths.partitions, 'root-b'));
  const { root } = makeContent('2.0');
  t.ok(written.subarray(0, root.length).equals(Buffer.from(root)));
});

t.test('a lost connection and a shortened file end the installation with a reason', async (t) => {
  const bytes = Buffer.from(makeUpdate({ version: '2.0' }));
  for (const [what, fault] of [
    ['lost', (operator: net.Socket) => void operator.destroy()],
    ['shortened', () => {}],
  ] as const) {
    const { device, directory } = makeDevice();
    t.teardown(() => rmSync(directory, { recursive: true }));
    const sockets = await connect(t);
    let reads = 0;
    const operator = offerUpdate(
      sockets.operator,
      offerOf(bytes),
      async (offset, length) => {
        reads += 1;
        if (reads < 4) return bytes.subarray(offset, offset + length);
        fault(sockets.operator);
        return new Uint8Array();
      },
      () => {},
    ).finally(() => sockets.operator.destroy());
    operator.catch(() => {});
    const offered = await OfferedUpdate.receive(sockets.device);
    await t.rejects(
      installUpdate(offered, device, { retry: false, tell: () => {} }),
      { code: 'damaged', message: /connection for the update was lost/ },
      what,
    );
    await t.rejects(operator, { code: 'damaged' });
  }
});

t.test('a device refuses a request that is not an offer', async (t) => {
  for (const line of ['hello\n', '{"name":7}\n', `${'x'.repeat(100_000)}`]) {
    const sockets = await connect(t);
    sockets.operator.end(line);
    await t.rejects(OfferedUpdate.receive(sockets.device), { name: 'UpdateError' });
  }
});
