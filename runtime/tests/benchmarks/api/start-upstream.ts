/** Starts Kubernetes' own API server for the comparison: one kube-apiserver and one etcd for each node. */
import { type ChildProcess, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { freePorts } from '../../../testing/free-ports.ts';
import { startEtcdSubject } from '../etcd-subject.ts';
import { leaderOf, type Member } from '../subject.ts';
import type { ApiTarget } from './api-client.ts';
import type { ComparedCluster, Role } from './compared-cluster.ts';

export interface UpstreamOptions {
  /** The path of kube-apiserver. */
  readonly program: string;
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
  const etcd = await startEtcdSubject(directory, size);
  const ports = await freePorts(size);
  const shared = writeSharedFiles(options);
  const servers = etcd.members.map((member, i) => startServer(options, member, ports[i] as number, shared));
  const targets = ports.map((port) => ({ ...client, port }));
  const targetWith = async (role: Role): Promise<ApiTarget> => {
    const leader = await leaderOf(etcd);
    return targets[
      etcd.members.findIndex((member) => (member === leader) === (role === 'leader'))
    ] as ApiTarget;
  };
  return {
    targets,
    pids: [...etcd.members.map((member) => member.pid() ?? 0), ...servers.map(({ pid }) => pid ?? 0)],
    targetWith,
    stop: async () => {
      await Promise.all(servers.map((server) => (server.kill('SIGKILL') ? once(server, 'exit') : null)));
      await etcd.close();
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
  { endpoint }: Member,
  port: number,
  shared: readonly string[],
): ChildProcess {
  const words = [
    ...shared,
    ...options,
    `--etcd-servers=http://${endpoint}`,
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
