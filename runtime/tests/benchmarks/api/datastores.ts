/**
 * The datastores on which kube-apiserver runs in a comparison: Kubernetes' etcd, MicroK8s' k8s-dqlite, and
 * K3s' kine with SQLite. Each syncs a write to the disk before it answers, as Trivet does.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { connect } from 'node:tls';
import { freePorts } from '../../../testing/free-ports.ts';
import { until } from '../../../testing/until.ts';
import { startEtcdSubject } from '../etcd-subject.ts';
import { leaderOf } from '../subject.ts';

export interface Datastore {
  /** One for each node. The URL is for `--etcd-servers`. */
  readonly members: readonly { readonly url: string; readonly pid: number }[];
  /** Returns the index of the leading member. */
  readonly findLeader: () => Promise<number>;
  readonly close: () => Promise<void>;
}

type Start = (directory: string, size: number) => Promise<Datastore>;

export const datastores = { etcd: startEtcd, 'k8s-dqlite': startDqlite, kine: startKine } as const;
export type DatastoreName = keyof typeof datastores;

async function startEtcd(...[directory, size]: Parameters<Start>): Promise<Datastore> {
  const etcd = await startEtcdSubject(directory, size);
  return {
    members: etcd.members.map((member) => ({ url: `http://${member.endpoint}`, pid: member.pid() ?? 0 })),
    findLeader: async () => etcd.members.indexOf(await leaderOf(etcd)),
    close: () => etcd.close(),
  };
}

/** kine's own default is `NORMAL`, with which a power cut loses the last writes. */
async function startKine(directory: string): Promise<Datastore> {
  const settings = '_journal_mode=WAL&_busy_timeout=30000&_synchronous=FULL&_txlock=immediate';
  const endpoint = `sqlite://${directory}/state.db?${settings}&_stmt_cache_size=20&cache=shared`;
  const words = ['--endpoint', endpoint, '--metrics-bind-address', '0', '--listen-address'];
  const { child, ...member } = await startMember('kine', words, directory);
  return { members: [member], findLeader: async () => 0, close: () => killAll([child]) };
}

async function startDqlite(...[directory, size]: Parameters<Start>): Promise<Datastore> {
  const [certificate, key] = [path.join(directory, 'cluster.crt'), path.join(directory, 'cluster.key')];
  mkdirSync(directory, { recursive: true });
  const subject = ['-subj', '/CN=k8s', '-addext', 'subjectAltName=DNS:k8s'];
  const request = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', key, '-out', certificate];
  execFileSync('openssl', [...request, ...subject], { stdio: 'ignore' });
  const ports = await freePorts(size);
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const members: Awaited<ReturnType<typeof startMember>>[] = [];
  const close = () => killAll(members.map(({ child }) => child));
  try {
    for (const [index, address] of addresses.entries()) {
      const storage = path.join(directory, `dqlite${index}`);
      mkdirSync(storage);
      for (const file of [certificate, key]) copyFileSync(file, path.join(storage, path.basename(file)));
      const init = { Address: address, Cluster: addresses.slice(0, index) };
      writeFileSync(path.join(storage, 'init.yaml'), JSON.stringify(init));
      members.push(await startMember('k8s-dqlite', ['--storage-dir', storage, '--listen'], storage));
    }
  } catch (error) {
    await close();
    throw error;
  }
  const credentials = { cert: readFileSync(certificate), key: readFileSync(key) };
  const findLeader = () =>
    until('dqlite has a leader', async () => {
      const index = addresses.indexOf(await askLeader(ports[0]!, credentials));
      return index < 0 ? null : index;
    });
  return { members, findLeader, close };
}

/** Uses dqlite's own protocol, because the etcd API of k8s-dqlite does not name the leader. */
async function askLeader(port: number, credentials: { cert: Buffer; key: Buffer }): Promise<string> {
  const socket = connect({
    host: '127.0.0.1',
    port,
    servername: 'k8s',
    ca: credentials.cert,
    ...credentials,
  });
  // Three words: the protocol's version, a header with one word of type 0, and that unused word.
  socket.write(new Uint8Array(BigUint64Array.of(1n, 1n, 0n).buffer));
  let answer = Buffer.alloc(0);
  for await (const piece of socket) {
    answer = Buffer.concat([answer, piece]);
    if (answer.length >= 8 + 8 * answer.readUInt32LE()) break;
  }
  // The header and the leader's id come before its address.
  return answer.toString('utf8', 16).replace(/\0.*/s, '');
}

/** Appends a Unix socket to `words`, because MicroK8s and K3s reach their datastores through one. */
async function startMember(program: string, words: readonly string[], directory: string) {
  mkdirSync(directory, { recursive: true });
  const socket = path.join(directory, 'etcd.sock');
  const url = `unix://${socket}`;
  const child = spawn(program, [...words, url], { stdio: ['ignore', 'ignore', 'pipe'] });
  await once(child, 'spawn').catch(() => {
    throw new Error(`${program} is not on the PATH: build it from its repository`);
  });
  let output = '';
  child.stderr.on('data', (piece: Buffer) => (output = `${output}${piece}`.slice(-2_000)));
  await until(`${program} listens`, async () => child.exitCode !== null || existsSync(socket));
  if (child.exitCode !== null) throw new Error(`${program} has ended: ${output}`);
  return { url, pid: child.pid!, child };
}

export async function killAll(children: readonly ChildProcess[]): Promise<void> {
  await Promise.all(children.map((child) => (child.kill('SIGKILL') ? once(child, 'exit') : null)));
}
