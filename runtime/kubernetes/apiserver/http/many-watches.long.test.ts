/**
 * Opens ten thousand watches on one server. Checks that each watch gets every event once, and that the memory
 * of the watches is limited and is freed afterwards.
 */
import type http2 from 'node:http2';
import v8 from 'node:v8';
import vm from 'node:vm';
import t, { type Test } from 'tap';
import { until } from '../../../testing/until.ts';
import { configMap } from '../handlers/testing/open-kind.ts';
import { openServer } from './testing/open-server.ts';

t.setTimeout(600_000);

const base = '/api/v1/namespaces/d/configmaps';
const watches = 10_000;
/** The maximum number of streams of one connection. */
const watchesPerConnection = 250;
const writes = 5;
/** The memory for a watch in the server and in the client, because both are in this process. */
const maxKibibytesPerWatch = 64;

type Server = Awaited<ReturnType<typeof openServer>>;

/** Opens a watch, and counts its events in `told`. */
function watch(session: http2.ClientHttp2Session, told: number[], index: number): void {
  const stream = session.request({ ':path': `${base}?watch=1&resourceVersion=0` });
  stream.on('error', () => {});
  stream.on('data', (piece: Buffer) => {
    for (const byte of piece) if (byte === newline) told[index] = (told[index] ?? 0) + 1;
  });
  stream.on('response', () => {
    told[index] ??= 0;
  });
}

// Garbage is collected before the memory is measured.
v8.setFlagsFromString('--expose-gc');
const collectGarbage = vm.runInNewContext('gc') as () => void;

const newline = '\n'.charCodeAt(0);

function usedMebibytes(): number {
  collectGarbage();
  const { heapUsed, external } = process.memoryUsage();
  return (heapUsed + external) / 2 ** 20;
}

async function write({ ask }: Server, t: Test, number: number): Promise<void> {
  const body = { ...configMap, metadata: { name: `n${number}`, namespace: 'd' } };
  t.equal((await ask('POST', base, { body })).code, 201);
}

t.test('ten thousand watches get every event exactly once, and their memory is freed', async (t) => {
  const server = await openServer(t);
  await write(server, t, 0);
  const before = usedMebibytes();
  const told: number[] = [];
  const sessions = Array.from({ length: watches / watchesPerConnection }, () => server.connect2());
  for (const [place, session] of sessions.entries()) {
    for (let index = 0; index < watchesPerConnection; index += 1) {
      watch(session, told, place * watchesPerConnection + index);
    }
    // The next connection opens its watches only after these are answered.
    const last = (place + 1) * watchesPerConnection;
    await until(
      'the watches of this connection are answered',
      () => told.filter((count) => count >= 1).length >= last,
    );
  }
  t.same(
    told.filter((count) => count !== 1),
    [],
    'every watch gets the existing object once',
  );
  const open = usedMebibytes() - before;
  t.comment(`${watches} watches take ${open.toFixed(0)} MiB in the server and the client together`);
  t.ok(open < (watches * maxKibibytesPerWatch) / 1024, `the watches take ${open.toFixed(0)} MiB`);
  for (let number = 1; number <= writes; number += 1) await write(server, t, number);
  await until('every watch has all events', () => told.every((count) => count >= writes + 1));
  t.same(
    told.filter((count) => count !== writes + 1),
    [],
    'no watch gets an event twice',
  );
  t.equal((await server.ask('GET', base)).code, 200, 'other requests are served');
  for (const session of sessions) session.destroy();
  await write(server, t, writes + 1);
  const left = await settled(before + open / 4);
  t.ok(
    left < before + open / 4,
    `${(left - before).toFixed(0)} of ${open.toFixed(0)} MiB are still in use after the watches have ended`,
  );
  t.same(server.faults, []);
});

/** Waits until memory use is below `bound`, for at most 100 attempts. Returns the memory in use. */
async function settled(bound: number): Promise<number> {
  for (let tries = 0; ; tries += 1) {
    const used = usedMebibytes();
    if (used < bound || tries === 100) return used;
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
}
