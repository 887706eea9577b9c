/** A StatefulSet in the lab whose pods write numbered records, each to a volume of its own. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { busyboxImage } from '../../image/local/up/testing/up-cluster.ts';
import type { ApiObject } from '../../runtime/kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../runtime/kubernetes/api/objects/read-path.ts';
import {
  recordOf,
  type VolumeRecord,
} from '../../runtime/kubernetes/controllers/volumes/replicated-class.ts';
import { checkHistory, countAcknowledged, parseReports, type Writer } from './history.ts';
import type { Lab } from './lab/lab.ts';

const limitSeconds = 300;

export class Writers {
  /** The names of the pods. */
  readonly names: readonly string[];
  readonly #lab: Lab;

  constructor(lab: Lab, count: number) {
    this.#lab = lab;
    this.names = Array.from({ length: count }, (_, index) => `writer-${index}`);
  }

  /**
   * @param evictAfterSeconds default: that of the cluster, with a fast failover
   * @param before a script that each pod runs first
   */
  async start(storageClass: string, evictAfterSeconds?: number, before?: string): Promise<void> {
    for (const name of this.names) mkdirSync(path.join(this.#lab.outside, name), { recursive: true });
    const manifest = JSON.stringify(statefulSet(this.names.length, storageClass, evictAfterSeconds, before));
    await this.#lab.kubectl(['create', '--validate=false', '-f', '-'], manifest);
  }

  async scale(replicas: number): Promise<void> {
    await this.#lab.kubectl(['scale', 'statefulset/writer', `--replicas=${replicas}`]);
  }

  /** Throws if the history is bad. So each wait for a writer is also a check. */
  historyOf(name: string): readonly Writer[] {
    const history = readWriters(path.join(this.#lab.outside, name));
    const violations = checkHistory(history);
    if (violations.length > 0) throw new Error(`${name}: ${violations.join('\n')}`);
    return history;
  }

  /** Writers in a hurry make no pauses, so a fault meets a write that is under way. */
  hurry(isOn: boolean): void {
    for (const file of this.names.map((name) => path.join(this.#lab.outside, name, 'hurry')))
      if (isOn) writeFileSync(file, '');
      else rmSync(file, { force: true });
  }

  /** Waits for two more records of each, because the first may have been synced before a fault. */
  async untilWriting(names = this.names): Promise<void> {
    const count = (name: string): number => countAcknowledged(this.historyOf(name));
    for (const [name, before] of names.map((name) => [name, count(name)] as const))
      await this.#until(`${name} writes`, 400, () => count(name) >= before + 2);
  }

  async untilMoved(name: string, from: string): Promise<void> {
    await this.#until(`${name} writes on another node than ${from}`, 400, () => {
      const writer = this.historyOf(name).at(-1);
      return writer !== undefined && writer.node !== from && countAcknowledged([writer]) > 0;
    });
  }

  /** Waits until all volumes have two current copies. Returns their records, in the order of `names`. */
  async untilComplete(state: 'mounted' | 'unmounted' = 'mounted'): Promise<readonly VolumeRecord[]> {
    const isComplete = ({ copies, writer, isRecalled }: VolumeRecord): boolean =>
      copies.filter((copy) => copy.state === 'current').length === 2 &&
      !isRecalled &&
      (writer !== null) === (state === 'mounted');
    let records: readonly VolumeRecord[] = [];
    await this.#until(`all volumes are ${state}, and have two current copies`, 1_500, async () => {
      records = await this.#readRecords().catch(() => []);
      return records.length === this.names.length && records.every(isComplete);
    });
    return records;
  }

  async #readRecords(): Promise<readonly VolumeRecord[]> {
    const text = await this.#lab.kubectl([
      'get',
      '--raw',
      '/api/v1/persistentvolumes',
      '--request-timeout=10s',
    ]);
    const { items } = JSON.parse(text) as { items: ApiObject[] };
    const byClaim = new Map(items.map((one) => [stringAt(one, 'spec', 'claimRef', 'name'), recordOf(one)]));
    return this.names.flatMap((name) => byClaim.get(`data-${name}`) ?? []);
  }

  /** Unlike the usual waits of tests, it does not try again after an error. */
  async #until(
    what: string,
    pauseMilliseconds: number,
    isMet: () => boolean | Promise<boolean>,
  ): Promise<void> {
    const deadline = performance.now() + limitSeconds * 1000;
    while (!(await isMet())) {
      const crashed = this.#lab.machines.find((machine) => machine.hasCrashed);
      if (crashed !== undefined) throw new Error(`the kernel of ${crashed.name} has ended by itself`);
      if (performance.now() > deadline)
        throw new Error(`this did not happen within ${limitSeconds} s: ${what}`);
      await pause(pauseMilliseconds);
    }
  }
}

/** Returns the writers of one volume, the oldest first. */
export function readWriters(directory: string): readonly Writer[] {
  const generations = readdirSync(directory).map(Number).filter(Number.isInteger);
  return generations
    .sort((one, other) => one - other)
    .flatMap((generation) => {
      const file = path.join(directory, `${generation}/reports`);
      return parseReports(generation, existsSync(file) ? readFileSync(file, 'utf8') : '') ?? [];
    });
}

function statefulSet(
  replicas: number,
  storageClass: string,
  tolerationSeconds?: number,
  before?: string,
): object {
  const shell = before === undefined ? [] : ['sh', '-c', `${before}; exec "$@"`, 'sh'];
  const labels = { app: 'writer' };
  const field = (name: string, fieldPath: string) => ({ name, valueFrom: { fieldRef: { fieldPath } } });
  // As with `edition: 2027`.
  const annotations = tolerationSeconds === undefined ? { 'trivet/fast-failover': 'true' } : {};
  const taints = tolerationSeconds === undefined ? [] : ['unreachable', 'not-ready'];
  const spec = {
    // Both make the start of a pod cheaper.
    hostNetwork: true,
    automountServiceAccountToken: false,
    tolerations: taints.map((name) => ({
      key: `node.kubernetes.io/${name}`,
      operator: 'Exists',
      effect: 'NoExecute',
      tolerationSeconds,
    })),
    containers: [
      {
        name: 'writer',
        image: busyboxImage,
        command: [...shell, '/lab/writer', '/data/records', '/outside/$(POD)'],
        env: [field('POD', 'metadata.name'), field('NODE', 'spec.nodeName')],
        volumeMounts: ['data', 'lab', 'outside'].map((name) => ({ name, mountPath: `/${name}` })),
      },
    ],
    volumes: [
      { name: 'lab', hostPath: { path: '/usr/lib/lab' } },
      { name: 'outside', hostPath: { path: '/outside' } },
    ],
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'writer' },
    spec: {
      replicas,
      serviceName: 'writer',
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: labels },
      template: { metadata: { labels, annotations }, spec },
      volumeClaimTemplates: [claimOf('data', '128Mi', storageClass)],
    },
  };
}

export function claimOf(name: string, storage: string, storageClassName: string): object {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name },
    spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
  };
}
