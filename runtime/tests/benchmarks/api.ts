/**
 * `npm run bench -- api`: measures the speed and the memory of the Kubernetes API in a cluster on this
 * machine. `--help` lists the options.
 */

import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { messageOf } from '../../base/message-of.ts';
import type { TestNode } from '../integration/testing/test-cluster.ts';
import { ApiConnection, type ApiTarget } from './api/api-client.ts';
import { type ClientKind, prepareClient } from './api/client-kinds.ts';
import { compareWith, findPeer, type Peer } from './api/compare.ts';
import { formatComparison } from './api/comparison-table.ts';
import { ask, configMapOf, configMapsIn, createNamespace, watchPath } from './api/config-maps.ts';
import { type DatastoreName, datastores } from './api/datastores.ts';
import { measureRequests, type RequestFigures } from './api/measure-requests.ts';
import { measureFanOut, openWatches } from './api/measure-watches.ts';
import { megabytesOf } from './api/process-use.ts';
import { startAgents } from './api/start-agents.ts';

const help = `Usage: npm run bench -- api [OPTIONS]

Measures the Kubernetes API of agents on loopback.
For comparison, also measures a minimal Node.js server that stores nothing.

  --against FILE   compares with another executable of Trivet (may be compressed with zstd), in turns
  --upstream FILE  compares with this kube-apiserver, in turns
  --datastore NAME the datastore of --upstream: etcd (default), or k8s-dqlite or kine from the PATH
  --only PATTERN   compares only the measurements with such a name, for example "rest|create|cold|failover"
  --token          authenticates with the token of a service account, not with a client certificate
  --http1          uses HTTP/1.1, with a connection for each open request or watch
  --quick          short rounds, for a rough impression
  --size N         number of nodes (default 3)
  --watches N      number of watches whose memory is measured (default 10000, or 500 with --http1; not in a comparison)
  --json           prints JSON
  --help           prints this text
`;

/** With HTTP/1.1, each watch needs a connection, and the server limits their number. */
const http1Watches = 500;
const base = configMapsIn('bench');
/** An object of about one kilobyte, which is a usual size. */
const configMap = (name: string, number = 0): Buffer => configMapOf({ name, number, textBytes: 700 });

interface Options {
  readonly peer: Peer | null;
  readonly datastore: DatastoreName;
  readonly only: RegExp;
  readonly client: ClientKind;
  readonly quick: boolean;
  readonly size: number;
  readonly watches: number;
  readonly json: boolean;
}

interface Row {
  readonly name: string;
  readonly value: string;
  readonly floor?: string;
}

function readOptions(words: readonly string[]): Options | null {
  const { values } = parseArgs({
    args: [...words],
    options: {
      against: { type: 'string' },
      upstream: { type: 'string' },
      datastore: { type: 'string' },
      only: { type: 'string' },
      token: { type: 'boolean' },
      http1: { type: 'boolean' },
      quick: { type: 'boolean' },
      size: { type: 'string', default: '3' },
      watches: { type: 'string' },
      json: { type: 'boolean' },
      help: { type: 'boolean' },
    },
  });
  if (values.help) return null;
  const [size, watches] = [
    Number(values.size),
    Number(values.watches ?? (values.http1 ? http1Watches : 10_000)),
  ];
  if (!Number.isInteger(size) || size < 1 || size > 7)
    throw new Error('--size: must be a whole number from 1 to 7');
  if (!Number.isInteger(watches) || watches < 1) throw new Error('--watches: must be a whole number from 1');
  const peer = readPeer(values.against, values.upstream);
  if (values.only !== undefined && peer === null) throw new Error('--only: needs --against or --upstream');
  const [datastore, only] = [readDatastore(values.datastore, peer, size), new RegExp(values.only ?? '')];
  const client = { hasToken: values.token === true, isHttp1: values.http1 === true };
  return {
    peer,
    datastore,
    only,
    client,
    quick: values.quick === true,
    size,
    watches,
    json: values.json === true,
  };
}

function readPeer(against: string | undefined, upstream: string | undefined): Peer | null {
  if (against !== undefined && upstream !== undefined)
    throw new Error('--against and --upstream exclude each other: run the benchmark twice');
  if (against !== undefined) return findPeer('trivet', against);
  return upstream === undefined ? null : findPeer('kube-apiserver', upstream);
}

function readDatastore(name: string | undefined, peer: Peer | null, size: number): DatastoreName {
  if (name === undefined) return 'etcd';
  if (peer?.kind !== 'kube-apiserver') throw new Error('--datastore: needs --upstream');
  if (!Object.hasOwn(datastores, name))
    throw new Error(`--datastore: must be one of ${Object.keys(datastores).join(', ')}`);
  if (name === 'kine' && size > 1)
    throw new Error('--datastore: kine with SQLite has one node: add --size 1');
  return name as DatastoreName;
}

function say(line: string): void {
  process.stderr.write(`${line}\n`);
}

async function run(options: Options, directory: string): Promise<Row[]> {
  const { nodes, target, stop } = await startAgents(options.size, directory, say);
  try {
    const rows: Row[] = nodes.map((node, i) => ({
      name: `resident memory of node ${i + 1}, idle`,
      value: memoryOf(node),
    }));
    const client = await prepareClient(target, options.client);
    const floor = await startBareServer(target);
    try {
      const first = nodes[0] as TestNode;
      rows.push(
        ...(await measureAll({
          options,
          target: { ...target, ...client },
          floor: { ...floor.target, ...client },
          first,
        })),
      );
    } finally {
      floor.stop();
    }
    return rows;
  } finally {
    await stop();
  }
}

interface Measuring {
  readonly options: Options;
  readonly target: ApiTarget;
  readonly floor: ApiTarget;
  readonly first: TestNode;
}

async function measureAll({ options, target, floor, first }: Measuring): Promise<Row[]> {
  const rows: Row[] = [];
  const milliseconds = options.quick ? 2_000 : 8_000;
  const api = new ApiConnection(target);
  const bare = new ApiConnection(floor);
  let made = 0;
  const add = (name: string, ours: RequestFigures, theirs: RequestFigures | null): void => {
    const row = { name, value: format(ours), ...(theirs === null ? {} : { floor: format(theirs) }) };
    rows.push(row);
    say(`${name}: ${row.value}${theirs === null ? '' : ` (bare: ${format(theirs)})`}`);
  };
  const create = () => ({ method: 'POST', path: base, body: configMap(`c${made++}`) });
  const createBare = (number: number) => ({ method: 'POST', path: base, body: configMap(`c${number}`) });
  await createNamespace(api, 'bench');
  for (const inFlight of [1, 32]) {
    const ours = await measureRequests(api, inFlight, milliseconds, create);
    add(
      `create, ${inFlight} in flight`,
      ours,
      await measureRequests(bare, inFlight, milliseconds, createBare),
    );
  }
  for (const inFlight of [1, 32]) {
    const get = () => ({ method: 'GET', path: `${base}/c1` });
    const ours = await measureRequests(api, inFlight, milliseconds, get);
    add(`get, ${inFlight} in flight`, ours, await measureRequests(bare, inFlight, milliseconds, get));
  }
  const update = (number: number) => ({
    method: 'PUT',
    path: `${base}/c${number % 32}`,
    body: configMap(`c${number % 32}`, number),
  });
  add('update, 1 in flight', await measureRequests(api, 1, milliseconds, update), null);
  while (made < 5_000) await Promise.all(Array.from({ length: 32 }, () => ask(api, create())));
  rows.push({ name: `resident memory with ${made.toLocaleString('en')} objects`, value: memoryOf(first) });
  const list = () => ({ method: 'GET', path: `${base}?limit=5000` });
  add('list of 5,000 objects', await measureRequests(api, 1, milliseconds, list), null);
  rows.push(...(await measureWatching({ options, target, api })));
  const idleWatches = await openWatches(target, options.watches, await watchPath(api, base));
  rows.push({
    name: `resident memory with ${options.watches.toLocaleString('en')} watches`,
    value: memoryOf(first),
  });
  idleWatches.close();
  api.close();
  bare.close();
  await sleep(90_000);
  rows.push({ name: 'resident memory 90 s after the load', value: memoryOf(first) });
  return rows;
}

async function measureWatching({
  options,
  target,
  api,
}: Pick<Measuring, 'options' | 'target'> & { readonly api: ApiConnection }): Promise<Row[]> {
  const rows: Row[] = [];
  for (const count of [50, target.isHttp1 ? http1Watches : 1_000]) {
    const watches = await openWatches(target, count, await watchPath(api, base));
    const write = async (round: number): Promise<void> => {
      await ask(api, { method: 'PUT', path: `${base}/c1`, body: configMap('c1', 1_000_000 + round + count) });
    };
    const { median, p99 } = await measureFanOut(watches, count, options.quick ? 10 : 50, write);
    const value = `${median.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms`;
    rows.push({ name: `time until ${count.toLocaleString('en')} watchers have received a change`, value });
    say(`${rows.at(-1)?.name}: ${value}`);
    watches.close();
  }
  return rows;
}

function format({ perSecond, median, p99 }: RequestFigures): string {
  return `${Math.round(perSecond).toLocaleString('en')} per second, median ${median.toFixed(2)} ms, p99 ${p99.toFixed(2)} ms`;
}

function memoryOf({ pid }: TestNode): string {
  const [resident, anonymous] = [megabytesOf(pid ?? 0, 'VmRSS'), megabytesOf(pid ?? 0, 'RssAnon')];
  return `${resident.toFixed(0)} MB, of which ${anonymous.toFixed(0)} MB are anonymous memory`;
}

/**
 * Starts the baseline server (`api/bare-server.ts`). The server uses the operator's certificate. Any
 * certificate would do, because the client does not verify it.
 */
async function startBareServer({
  certificate,
  key,
  ca,
}: ApiTarget): Promise<{ target: ApiTarget; stop: () => void }> {
  const file = path.resolve(import.meta.dirname, 'api/bare-server.ts');
  const encode = (text: string): string => Buffer.from(text).toString('base64');
  const child = spawn(process.execPath, [file, encode(String(key)), encode(certificate)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const port = await new Promise<number>((resolve) =>
    child.stdout.once('data', (piece: Buffer) => resolve(Number(piece.toString()))),
  );
  return { target: { port, ca, certificate, key }, stop: () => void child.kill() };
}

function formatRows(rows: readonly Row[]): string {
  const width = Math.max(...rows.map(({ name }) => name.length));
  const line = ({ name, value, floor }: Row): string =>
    `${name.padEnd(width)}  ${value}${floor === undefined ? '' : `   [bare server: ${floor}]`}`;
  return rows.map(line).join('\n');
}

async function report(options: Options, directory: string): Promise<string> {
  const { peer, json } = options;
  if (peer === null) {
    const rows = await run(options, directory);
    return json ? JSON.stringify(rows, null, 2) : formatRows(rows);
  }
  const rows = await compareWith(peer, { ...options, directory, say });
  return json ? JSON.stringify(rows, null, 2) : formatComparison(rows);
}

/** @returns the exit code */
async function main(): Promise<number> {
  let options: Options | null;
  try {
    options = readOptions(process.argv.slice(2));
  } catch (error) {
    say(`bench api: ${messageOf(error)}`);
    return 2;
  }
  if (options === null) {
    process.stdout.write(help);
    return 0;
  }
  const directory = mkdtempSync(path.join(os.tmpdir(), 'trivet-bench-'));
  try {
    process.stdout.write(`${await report(options, directory)}\n`);
    return 0;
  } catch (error) {
    say(`bench api: ${messageOf(error)}`);
    return 1;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

process.exitCode = await main();
