/**
 * Remembers the workloads that a version before 0.3.0 ran on this node. Those versions checked less, and an
 * update must not stop a workload, not even when its pods are replaced. So such pods get a warning where
 * other pods are refused. Earlier versions ignore the records, which are empty files in the pods' directory.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ConfigError } from '../container/config-error.ts';
import type { TellEvent } from '../events.ts';
import { namesIn } from '../logs/log-files.ts';
import { type PodDirectories, podPathsOf } from '../pods/paths.ts';

export class EarlierWorkloads {
  readonly #directories: PodDirectories;
  readonly #tell: TellEvent;
  readonly #records: string;
  readonly #keys: Set<string>;

  constructor(directories: PodDirectories, tell: TellEvent) {
    this.#directories = directories;
    this.#tell = tell;
    this.#records = path.join(directories.pods, 'earlier-workloads');
    this.#keys = new Set(namesIn(this.#records));
  }

  /**
   * Call this when the agent starts, before it acts on a pod.
   * @throws the file system's error. The workloads are still known until the agent ends.
   */
  record(pods: readonly Pod[]): void {
    const earlier = pods.filter((pod) => {
      const { directory, admittedMark } = podPathsOf(this.#directories, pod);
      return existsSync(directory) && !existsSync(admittedMark) && !this.has(pod);
    });
    const keys = earlier.map(workloadKey);
    for (const key of keys) this.#keys.add(key);
    if (keys.length > 0) mkdirSync(this.#records, { recursive: true });
    for (const key of keys) writeFileSync(path.join(this.#records, key), '', { flush: true });
  }

  has(pod: Pod): boolean {
    return this.#keys.size > 0 && this.#keys.has(workloadKey(pod));
  }

  /** @throws ConfigError, unless the pod belongs to an earlier workload */
  refuse(pod: Pod, problem: string): void {
    if (!this.has(pod)) throw new ConfigError(problem);
    const message = `The pod runs only because its workload ran here before an update: ${problem}`;
    this.#tell(pod, { type: 'Warning', reason: 'CheckSkipped', message });
  }
}

/** Is the same for all ReplicaSets of a Deployment, and for all Jobs of a CronJob. */
function workloadKey({ metadata = {} }: Pod): string {
  const { kind = 'Pod', name = metadata.name ?? '' } =
    metadata.ownerReferences?.find((one) => one.controller) ?? {};
  const suffix = `-${metadata.labels?.['pod-template-hash']}`;
  const stem =
    kind === 'Job'
      ? name.replace(/-\d{8,}$/, '')
      : name.endsWith(suffix)
        ? name.slice(0, -suffix.length)
        : name;
  return createHash('sha256').update(`${metadata.namespace}/${kind}/${stem}`).digest('hex');
}
