/**
 * Starts a local cluster in the background: claims its name, prepares it, and hands it to `supervisor.ts`.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { canStartPrivateHosts, enableControllers } from '../../../runtime/base/private-host/private-host.ts';
import { isRunning } from '../../../runtime/base/process-identity.ts';
import { stateDirectory } from '../../../runtime/cli/clusters/running-clusters.ts';
import { BuildError } from '../../base/build-error.ts';
import { listBorrowed } from './agent-environment.ts';
import { pathsOf } from './cluster-plan.ts';
import { provideLocalSecret, readRecord, writeRecord } from './cluster-record.ts';
import { type ClusterOptions, prepareCluster } from './prepare-cluster.ts';
import { endCluster, lockClusters, removeCluster } from './remove-cluster.ts';
import type { ReadyCluster, SupervisorAnswer, SupervisorRequest } from './supervisor.ts';
import { addCluster, forgetCluster, type UserKubeconfig } from './user-kubeconfig.ts';

export interface LaunchOptions extends ClusterOptions {
  readonly kubeconfig: UserKubeconfig;
  readonly limitSeconds: number;
  readonly onStep: (text: string) => void;
}

export interface LaunchedCluster extends ReadyCluster {
  /** The fields of the recipe that have no effect. */
  readonly skipped: readonly string[];
  readonly borrowed: readonly string[];
}

const minFreeMegabytes = 1_000;
/** File systems on which overlayfs cannot keep the changes of containers, by their numbers in statfs(2). */
const unfitFileSystems = new Map([
  [0x794c7630, 'overlayfs'],
  [0x6969, 'NFS'],
  [0xf15f, 'eCryptfs'],
]);

/** Resolves when pods can run. After a failure, only the logs remain. */
export async function launchCluster({
  kubeconfig,
  limitSeconds,
  onStep,
  ...options
}: LaunchOptions): Promise<LaunchedCluster> {
  const { directory } = options;
  const paths = pathsOf(directory);
  // Start the supervisor first, so that it loads its code during the preparation.
  const { supervisor, answered } = await claimName(options, kubeconfig);
  onStep('Preparing the agent.');
  const prepare = async () => prepareCluster({ ...options, secret: await readSecret(), onStep });
  const { plan, skipped } = await prepare().catch(async (error: unknown) => {
    await endCluster(directory);
    rmSync(directory, { recursive: true });
    throw error;
  });
  try {
    onStep(`Starting ${plan.nodes === 1 ? 'one node' : `${plan.nodes} nodes`}.`);
    supervisor.send({ plan, limitSeconds, owner: kubeconfig.owner } satisfies SupervisorRequest, () => {});
    const answer = await answered;
    if ('failure' in answer) throw new Error(answer.failure);
    supervisor.disconnect();
    supervisor.unref();
    await using _lock = await lockClusters();
    addCluster(kubeconfig, readFileSync(paths.kubeconfig, 'utf8'));
    return { ...answer.ready, skipped, borrowed: listBorrowed(plan, process.env) };
  } catch (cause) {
    if (!existsSync(directory))
      throw new BuildError('local-cluster', 'The cluster was removed while it started.');
    await endCluster(directory);
    throw new BuildError('local-cluster', `${messageOf(cause)}\nThe logs are in ${paths.logs}`, { cause });
  }
}

async function claimName(
  { name, directory, isApiOnly }: ClusterOptions,
  kubeconfig: UserKubeconfig,
): Promise<{ readonly supervisor: ChildProcess; readonly answered: Promise<SupervisorAnswer> }> {
  await using _lock = await lockClusters();
  if (isRunning(readRecord(directory)))
    throw new BuildError(
      'local-cluster',
      `The cluster ${name} is running already. Name its recipe to apply the next version, remove it with "trivet down --name ${name}", or start another one with --name.`,
    );
  if (!isApiOnly) checkMachine(path.dirname(directory));
  if (existsSync(directory)) await removeCluster(directory);
  // This also finds a damaged kubeconfig before anything is started.
  forgetCluster(kubeconfig, name);
  const { logs } = pathsOf(directory);
  mkdirSync(logs, { recursive: true, mode: 0o700 });
  const log = openSync(path.join(logs, 'supervisor.log'), 'a');
  // The argument only shows the cluster's name in lists of processes.
  const supervisor = fork(path.join(import.meta.dirname, 'supervisor.ts'), [name], {
    cwd: '/',
    detached: true,
    stdio: ['ignore', log, log, 'ipc'],
  });
  closeSync(log);
  const answered = new Promise<SupervisorAnswer>((resolve) => {
    supervisor.once('message', resolve);
    supervisor.once('disconnect', () => resolve({ failure: 'The process that runs the cluster has ended.' }));
  });
  await once(supervisor, 'spawn');
  try {
    writeRecord(directory, supervisor.pid as number, kubeconfig);
  } catch (error) {
    supervisor.kill();
    throw error;
  }
  return { supervisor, answered };
}

async function readSecret(): Promise<string> {
  await using _lock = await lockClusters();
  return provideLocalSecret(stateDirectory());
}

/**
 * Checks that this machine can run local nodes, because their own errors would come late and be unclear.
 * @param directory an existing directory on the disk that the cluster will use
 * @throws BuildError with the remedy
 */
function checkMachine(directory: string): void {
  const problem = findProblem(directory);
  if (problem !== null)
    throw new BuildError(
      'local-cluster',
      `Pods cannot run here: ${problem}\nFor the API without pods, add --api-only.`,
    );
}

function findProblem(directory: string): string | null {
  if (!canStartPrivateHosts())
    return 'root may not create namespaces. If this is a container, start it with --privileged.';
  const missing = enableControllers();
  if (missing.length > 0)
    return `these controllers of cgroups are not available: ${missing.join(', ')}. If this is a container, start it with --cgroupns=host. Otherwise, enable them in the kernel (cgroup_enable=${missing[0]}).`;
  const { type, bavail, bsize } = statfsSync(directory);
  const freeMegabytes = Math.floor((bavail * bsize) / 1e6);
  if (freeMegabytes < minFreeMegabytes)
    return `${directory} has ${freeMegabytes} MB free, and nodes need ${minFreeMegabytes} MB. Free some space, or set XDG_STATE_HOME to a directory on another disk.`;
  const fileSystem = unfitFileSystems.get(type);
  if (fileSystem !== undefined)
    return `${directory} is on ${fileSystem}, which cannot hold containers. Set XDG_STATE_HOME to a directory on a disk or a volume.`;
  return null;
}
