/** `npm run bench -- http2`: the API's own HTTP/2 beside `node:http2`, with the same limits and answers. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import http2, { type ClientHttp2Session } from 'node:http2';
import net from 'node:net';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatTable } from '../../../../image/dev/tables.ts';
import { encodeFrames, frameTypes, preface } from '../../../kubernetes/apiserver/http2/frames.ts';
import { settingsFrame } from '../../../kubernetes/apiserver/http2/settings.ts';
import { frame, literals, requestFields } from '../../../kubernetes/apiserver/http2/testing/raw-client.ts';
import type { Usage } from './server.ts';

interface Server {
  readonly port: number;
  readonly usage: (collectsGarbage?: boolean) => Promise<Usage>;
}

const requests = 10_000;
const watches = 2_000;
const changes = 50;
const stalledConnections = 2_000;
const mebibyte = 2 ** 20;

const measures: Readonly<Record<string, (server: Server) => Promise<number>>> = {
  'a request, CPU µs': async (server) => {
    const session = connect(server);
    const run = async () => {
      for (let count = 0; count < requests; count += 1) await get(session, '/object');
    };
    await run();
    return (await cpuOf(server, run)) / requests;
  },
  'an event for one watch, CPU µs': async (server) => {
    await openWatches(server);
    const session = connect(server);
    const run = async () => {
      for (let count = 0; count < changes; count += 1)
        await Promise.all([get(session, '/change'), sleep(100)]);
    };
    return (await cpuOf(server, run)) / changes / watches;
  },
  [`${watches} watches, MiB`]: (server) => growthOf(server, () => openWatches(server)),
  [`${stalledConnections} connections with unfinished headers, MiB`]: (server) =>
    growthOf(server, async () => {
      for (let count = 0; count < stalledConnections; count += 1) await stall(server);
    }),
};

const connect = ({ port }: Server) => http2.connect(`http://127.0.0.1:${port}`).on('error', () => {});
const get = (session: ClientHttp2Session, target: string) =>
  once(session.request({ ':path': target }).resume(), 'end');

async function openWatches(server: Server): Promise<void> {
  const sessions = Array.from({ length: watches / 100 }, () => connect(server));
  const open = (session: ClientHttp2Session) => session.request({ ':path': '/watch' }).on('error', () => {});
  const streams = sessions.flatMap((session) => Array.from({ length: 100 }, () => open(session).resume()));
  await Promise.all(streams.map((stream) => once(stream, 'response')));
}

/** Sends 128 KiB of headers, but not their end. A client needs no credential for this. */
async function stall({ port }: Server): Promise<void> {
  const filler = literals(Array.from({ length: 64 }, () => ['n'.repeat(125), 'v'.repeat(125)] as const));
  const frames = [
    settingsFrame([]),
    frame(frameTypes.headers, 1, literals(requestFields)),
    ...Array.from({ length: 8 }, () => frame(frameTypes.continuation, 1, filler)),
  ];
  const socket = net
    .connect(port, '127.0.0.1')
    .on('error', () => {})
    .resume();
  await new Promise((sent) => socket.write(Buffer.concat([preface, encodeFrames(frames)]), sent));
}

async function cpuOf({ usage }: Server, run: () => Promise<void>): Promise<number> {
  const before = await usage();
  await run();
  return (await usage()).cpuMicroseconds - before.cpuMicroseconds;
}

async function growthOf({ usage }: Server, run: () => Promise<void>): Promise<number> {
  const before = await usage(true);
  await run();
  await sleep(1_000);
  return ((await usage(true)).residentBytes - before.residentBytes) / mebibyte;
}

async function measureIn(name: string, measure: (server: Server) => Promise<number>): Promise<string> {
  const child: ChildProcess = fork(path.join(import.meta.dirname, 'server.ts'), [name], {
    execArgv: ['--expose-gc'],
  });
  const [port] = await once(child, 'message');
  const usage = async (collectsGarbage = false): Promise<Usage> => {
    child.send(collectsGarbage);
    return (await once(child, 'message'))[0];
  };
  const value = await measure({ port, usage });
  child.kill();
  return value.toFixed(1);
}

const rows = [['Less is better', 'Trivet', 'node:http2']];
for (const [title, measure] of Object.entries(measures))
  rows.push([title, await measureIn('trivet', measure), await measureIn('node', measure)]);
process.stdout.write(`${formatTable(rows)}\n`);
