/** Starts Kubernetes' own scheduler for the comparison. */
import { execFileSync, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

export interface StartedPeer {
  /** The pods that this scheduler places have this name in `spec.schedulerName`. */
  readonly schedulerName: string;
  readonly stop: () => void;
}

const core = '0';
const readyMilliseconds = 10_000;

/** Keeps all threads of a running process on one processor core. */
export function pinToCore(pid: number): void {
  execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', core, String(pid)], { stdio: 'ignore' });
}

/** @param program the path of kube-scheduler */
export async function startPeer(
  program: string,
  kubeconfig: string,
  directory: string,
): Promise<StartedPeer> {
  const schedulerName = 'kube-scheduler';
  const files = {
    access: path.join(directory, 'kubeconfig'),
    config: path.join(directory, 'scheduler.json'),
  };
  writeFileSync(files.access, kubeconfig, { mode: 0o600 });
  const config = {
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    // Raise the client's rate limit, because the default of 50 requests per second would be the bottleneck.
    clientConnection: { kubeconfig: files.access, qps: 10_000, burst: 10_000 },
    leaderElection: { leaderElect: false },
    profiles: [{ schedulerName }],
  };
  writeFileSync(files.config, JSON.stringify(config));
  const words = ['--cpu-list', core, program, '--config', files.config, '--secure-port', '0'];
  const child = spawn('taskset', words, { stdio: ['ignore', 'ignore', 'pipe'] });
  let output = '';
  child.stderr.on('data', (piece: Buffer) => (output = `${output}${piece}`.slice(-2_000)));
  await sleep(readyMilliseconds);
  if (child.exitCode !== null) throw new Error(`${program} ended: ${output}`);
  return { schedulerName, stop: () => void child.kill('SIGKILL') };
}
