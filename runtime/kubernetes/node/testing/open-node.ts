/** Runs the pods of one node, `n1`, with a real API server and a real container engine. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { until } from '../../../testing/until.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type {
  Container,
  ContainerStatus,
  Pod,
  PodSpec,
  PodStatus,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { openInformers } from '../../client/machinery/informers.ts';
import { type ResourceName, resources } from '../../client/object-ref.ts';
import { namespaceOf, openCluster } from '../../controllers/testing/open-cluster.ts';
import { busyboxImage, type Engine, startEngine } from '../engine/testing/engine.ts';
import { startHelper } from '../engine/testing/start-helper.ts';
import { LocalCopy } from '../local-copy/local-copy.ts';
import { textOfLog } from '../logs/log-line.ts';
import type { RunPodsOptions } from '../pod-parts.ts';
import type { PodDirectories } from '../pods/paths.ts';
import { podsOfNode, type RunningPods, runPods } from '../run-pods.ts';

export interface TestPodSpec extends Omit<Partial<PodSpec>, 'containers'> {
  /** Changes to the only container, `main`. */
  readonly main?: Partial<Container>;
}

export interface TestNode {
  readonly api: ApiClient;
  readonly engine: Engine;
  readonly directories: PodDirectories;
  /** Creates a pod in the namespace `d`. The pod's grace period is one second, unless `spec` changes it. */
  readonly create: (name: string, command: readonly string[], spec?: TestPodSpec) => Promise<void>;
  /** Creates an object in the namespace `d`. */
  readonly createObject: (resource: ResourceName, object: object) => Promise<void>;
  readonly remove: (name: string, graceSeconds?: number) => Promise<void>;
  readonly isGone: (name: string) => Promise<boolean>;
  readonly statusOf: (name: string) => Promise<PodStatus>;
  /** Waits until the status of the container `main` has these values. */
  readonly untilMain: (name: string, values: Partial<ContainerStatus>) => Promise<void>;
  readonly untilPhase: (name: string, phase: string) => Promise<void>;
  /** Returns the log file of the first run of `main`. Its lines begin with their times. */
  readonly logOf: (name: string) => Promise<string>;
  /** Runs a shell script in a new pod, and returns its output when the pod has finished. */
  readonly output: (name: string, script: string, spec?: TestPodSpec) => Promise<string>;
  /** Runs a shell script in the running container `main`, and returns its output. */
  readonly inMain: (name: string, script: string) => Promise<string>;
  /** Runs a shell script in the private host of the engine, and returns its output. */
  readonly shell: (script: string) => string;
  /** Waits for an event whose `REASON: MESSAGE` matches. */
  readonly untilEvent: (pattern: RegExp) => Promise<void>;
  /** Returns the messages of all events. */
  readonly events: () => Promise<readonly string[]>;
  /** Ends the agent, and starts another one. The pods keep running. */
  readonly restartAgent: () => void;
  /** Ends the agent and the pods, as in a shutdown of the machine. */
  readonly shutDown: () => Promise<void>;
}

const limitSeconds = 20;

export interface TestNodeOptions extends Partial<RunPodsOptions> {
  /** Wraps the API client of the agent. The test itself uses the original client. */
  readonly around?: (api: ApiClient) => ApiClient;
  /** Returns options that need the API or the engine. They outlast a restart of the agent. */
  readonly withParts?: (node: Pick<TestNode, 'api' | 'engine'>) => Partial<RunPodsOptions>;
}

/** Starts a node, which ends with the test. */
export async function openNode(
  t: Test,
  { around = (api) => api, withParts, ...more }: TestNodeOptions = {},
): Promise<TestNode> {
  const engine = await startEngine();
  const { client: api } = await openCluster(t);
  let ending = new AbortController();
  t.teardown(async () => {
    ending.abort();
    await engine.close();
  });
  const { directory } = engine.containerd;
  const directories = {
    pods: path.join(directory, 'pods'),
    logs: path.join(directory, 'logs'),
    kubelet: path.join(directory, 'pods/kubelet'),
  };
  const { ask } = await startHelper(engine);
  const log = createLog((line) => t.comment(line.trimEnd()), 'info');
  const parts = withParts?.({ api, engine });
  const run = (): RunningPods => {
    const { signal } = ending;
    const informers = openInformers({ client: api, clock: realClock, random: Math.random, log, signal });
    const copy = new LocalCopy();
    return runPods({
      nodeName: 'n1',
      api: around(api),
      engine: engine.client,
      engineSocket: engine.containerd.socket,
      shims: {
        state: path.join(engine.containerd.directory, 'state'),
        root: `/proc/${engine.containerd.host.pid}/root`,
      },
      copy,
      pods: copy.follow('pods', podsOfNode(informers, 'n1')),
      services: informers.of(resources.services),
      endpointSlices: informers.of(resources.endpointSlices),
      directories,
      ask,
      node: () => ({
        hostAddresses: ['192.0.2.1'],
        dnsAddress: '10.96.0.10',
        allocatable: { cpu: '2', memory: '1Gi' },
        machine: { memoryBytes: 2 ** 30, hasUnifiedGroups: false },
      }),
      clock: realClock,
      log,
      signal,
      ...more,
      ...parts,
    });
  };
  let running = run();
  await api.create(resources.namespaces, namespaceOf('d'));
  const ref = (name: string) => ({ ...resources.pods, namespace: 'd', name });
  const statusOf = async (name: string) =>
    ((await api.find(ref(name))) as unknown as Pod | null)?.status ?? {};
  const createObject = async (resource: ResourceName, object: object): Promise<void> => {
    const { metadata } = object as ApiObject;
    const whole = { apiVersion: 'v1', ...object, metadata: { ...metadata, namespace: 'd' } };
    await api.create(resource, whole as unknown as ApiObject);
  };
  const node: TestNode = {
    api,
    engine,
    directories,
    createObject,
    create: async (name, command, { main = {}, ...spec } = {}) => {
      const containers = [{ name: 'main', image: busyboxImage, command, ...main }];
      const whole = { nodeName: 'n1', terminationGracePeriodSeconds: 1, ...spec, containers };
      await createObject(resources.pods, { kind: 'Pod', metadata: { name }, spec: whole });
    },
    remove: (name, graceSeconds) => api.remove(ref(name), graceSeconds === undefined ? {} : { graceSeconds }),
    isGone: async (name) => (await api.find(ref(name))) === null,
    statusOf,
    untilMain: async (name, values) => {
      await until(
        `${name} has ${JSON.stringify(values)}`,
        async () => {
          const [status] = (await statusOf(name)).containerStatuses ?? [];
          return Object.entries(values).every(
            ([key, value]) => status?.[key as keyof ContainerStatus] === value,
          );
        },
        limitSeconds,
      );
    },
    untilPhase: async (name, phase) => {
      await until(`${name} is ${phase}`, async () => (await statusOf(name)).phase === phase, limitSeconds);
    },
    logOf: async (name) => {
      const { metadata } = await api.get(ref(name));
      return readFileSync(path.join(directories.logs, `d_${name}_${metadata.uid}`, 'main/0.log'), 'utf8');
    },
    output: async (name, script, spec) => {
      await node.create(name, ['sh', '-c', `exec 2>&1; ${script}; true`], {
        restartPolicy: 'Never',
        ...spec,
      });
      await node.untilPhase(name, 'Succeeded').catch(async (error: unknown) => {
        t.comment((await node.events()).slice(-20).join('\n'), JSON.stringify(await statusOf(name)));
        throw error;
      });
      return textOfLog(await node.logOf(name)).trim();
    },
    inMain: async (name, script) => {
      const containerId = (await statusOf(name)).containerStatuses?.[0]?.containerID?.split('//')[1];
      const { stdout } = await engine.client.execSync({ containerId, cmd: ['sh', '-c', script] });
      return Buffer.from(stdout).toString().trim();
    },
    shell: (script) => {
      const enter = ['--target', String(engine.containerd.host.pid), '--all', '/bin/sh', '-ec', script];
      const { stdout, stderr, status } = spawnSync('nsenter', enter, { encoding: 'utf8' });
      if (status !== 0) throw new Error(`${script}: ${stderr}`);
      return stdout.trim();
    },
    untilEvent: async (pattern) => {
      const exists = async () => {
        const { items } = await api.list({ ...resources.events, namespace: 'd' });
        return items.some(({ reason, message }) => pattern.test(`${reason}: ${message}`));
      };
      await until(`an event matches ${pattern}`, exists, limitSeconds);
    },
    events: async () => {
      const { items } = await api.list({ ...resources.events, namespace: 'd' });
      return items.map((event) => String(event.message));
    },
    restartAgent: () => {
      ending.abort();
      ending = new AbortController();
      running = run();
    },
    shutDown: async () => {
      ending.abort();
      await running.stopAll(10_000);
    },
  };
  return node;
}
