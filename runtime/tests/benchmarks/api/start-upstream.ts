/** Starts Kubernetes' own API server for the comparison: a kube-apiserver and a datastore on each node. */
import { type ChildProcess, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { freePorts } from '../../../testing/free-ports.ts';
import type { ApiTarget } from './api-client.ts';
import type { ComparedCluster, Role } from './compared-cluster.ts';
import { type DatastoreName, datastores, killAll } from './datastores.ts';

export interface UpstreamOptions {
  /** The path of kube-apiserver. */
  readonly program: string;
  /** Default: etcd. */
  readonly datastore?: DatastoreName;
  readonly size: number;
  /** A directory that does not exist yet. */
  readonly directory: string;
  /** The servers accept this client's certificate. */
  readonly client: ApiTarget;
  /** Further options of kube-apiserver. */
  readonly options?: readonly string[];
  readonly say: (line: string) => void;
}

export async function startUpstream(options: UpstreamOptions): Promise<ComparedCluster> {
  const { size, directory, client } = options;
  const store = await datastores[options.datastore ?? 'etcd'](directory, size);
  const ports = await freePorts(size);
  const shared = writeSharedFiles(options);
  const servers = store.members.map(({ url }, i) => startServer(options, url, ports[i] as number, shared));
  const targets = ports.map((port) => ({ ...client, port }));
  const targetWith = async (role: Role): Promise<ApiTarget> => {
    const leader = await store.findLeader();
    return targets.find((_, index) => (index === leader) === (role === 'leader')) as ApiTarget;
  };
  return {
    targets,
    pids: store.members.map(({ pid }, index) => [pid, servers[index]?.pid ?? 0]),
    targetWith,
    stop: async () => {
      await killAll(servers);
      await store.close();
    },
  };
}

/** Writes the files that all servers read, and returns the options that name them. */
function writeSharedFiles({ directory, client }: UpstreamOptions): readonly string[] {
  const [ca, key] = [path.join(directory, 'client-ca.pem'), path.join(directory, 'tokens.pem')];
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  writeFileSync(ca, client.ca);
  writeFileSync(key, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  return [
    `--client-ca-file=${ca}`,
    `--service-account-key-file=${key}`,
    `--service-account-signing-key-file=${key}`,
  ];
}

function startServer(
  { program, directory, options = [], say }: UpstreamOptions,
  datastoreUrl: string,
  port: number,
  shared: readonly string[],
): ChildProcess {
  const words = [
    ...shared,
    ...options,
    `--etcd-servers=${datastoreUrl}`,
    `--cert-dir=${path.join(directory, `api-${port}`)}`,
    `--secure-port=${port}`,
    '--bind-address=127.0.0.1',
    '--advertise-address=127.0.0.1',
    // The server refuses to publish a loopback address as an endpoint.
    '--endpoint-reconciler-type=none',
    '--authorization-mode=Node,RBAC',
    '--service-account-issuer=https://kubernetes.default.svc',
    '--service-cluster-ip-range=10.96.0.0/16',
  ];
  const server = spawn(program, words, { stdio: ['ignore', 'ignore', 'pipe'] });
  let output = '';
  server.stderr.on('data', (piece: Buffer) => (output = `${output}${piece}`.slice(-2_000)));
  server.once('error', ({ message }) => say(`${program} cannot be started: ${message}`));
  server.once('exit', (code) => code !== null && say(`${program} has ended: ${output}`));
  return server;
}
