/**
 * The machines that run pods. The simulation knows which containers really run, even while a machine cannot
 * be reached. The API only learns what the machines report.
 */

import { timeOf } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isSet, listAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { NodeCondition } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { Informer } from '../../../kubernetes/client/machinery/informer.ts';
import { openInformers } from '../../../kubernetes/client/machinery/informers.ts';
import { controllerOf } from '../../../kubernetes/client/machinery/ownership.ts';
import { isReady } from '../../../kubernetes/client/machinery/pod-state.ts';
import { keyOf, refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { memberAnnotation } from '../../../kubernetes/controllers/nodes/node-object.ts';
import { lossMilliseconds } from './control-nodes.ts';
import { clockOf, type World } from './world.ts';

export interface Machine {
  readonly name: string;
  isOn: boolean;
  isConnected: boolean;
  /**
   * Whether the cluster believes that the machine works. The cluster notices the machine's loss, or its
   * return, only after a delay.
   */
  isOnline: boolean;
  /** The factor by which containers on this machine start and stop more slowly. */
  slowness: number;
  /** The pods whose containers run, by UID. */
  readonly running: Map<string, RunningPod>;
}

interface RunningPod {
  readonly key: string;
  readonly ownerKind: string;
  isReady: boolean;
}

const startMilliseconds = 4_000;
const endMilliseconds = 2_000;
const jobMilliseconds = 15_000;
const repairMilliseconds = 10_000;
const reportMilliseconds = 1_000;
const failedJobShare = 0.15;

export class Machines {
  all: readonly Machine[];
  readonly pods: Informer;
  readonly #nodes: Informer;
  readonly #world: World;
  readonly #closed = new AbortController();
  /** Called when a pod is disrupted by a fault, which no budget can prevent. */
  readonly #onDisruption: (pod: ApiObject) => void;
  /** UIDs of pods for which a step is planned already. */
  readonly #busy = new Set<string>();
  /** The address of each pod, by UID. */
  readonly #addresses = new Map<string, string>();

  constructor(size: number, world: World, onDisruption: (pod: ApiObject) => void) {
    this.#world = world;
    this.#onDisruption = onDisruption;
    this.all = Array.from({ length: size }, (_, index) => ({
      name: `machine-${index}`,
      isOn: true,
      isConnected: true,
      isOnline: true,
      slowness: 1,
      running: new Map(),
    }));
    const informers = openInformers({
      client: world.client,
      clock: clockOf(world, 'machines', () => true),
      random: world.random,
      log: createLog(() => {}),
      signal: this.#closed.signal,
    });
    this.pods = informers.of(resources.pods);
    this.#nodes = informers.of(resources.nodes);
  }

  async register(): Promise<void> {
    const amounts = { cpu: '8', memory: '16Gi', pods: '50' };
    for (const { name } of this.all) {
      const annotations = { [memberAnnotation]: name };
      const metadata = { name, annotations, labels: { 'kubernetes.io/hostname': name } };
      const status = { capacity: amounts, allocatable: amounts, conditions: this.#readyConditions() };
      await this.#world.client.create(resources.nodes, { kind: 'Node', apiVersion: 'v1', metadata, status });
    }
    this.pods.listen(({ old, next }) => {
      const pod = next ?? old;
      if (pod !== null) this.#look(pod);
    });
    this.#report();
  }

  close(): void {
    this.#closed.abort();
  }

  members(): readonly { id: string; name: string; isOnline: boolean }[] {
    return this.all.map(({ name, isOnline }) => ({ id: name, name, isOnline }));
  }

  /** Cuts the power: all containers end at once. */
  cutPower(machine: Machine): void {
    machine.isOn = false;
    for (const { key } of machine.running.values()) this.#disrupt(key);
    machine.running.clear();
    this.#notice(machine);
  }

  /** Switches the machine off for good, and removes it from the cluster. */
  remove(machine: Machine): void {
    this.cutPower(machine);
    this.all = this.all.filter((one) => one !== machine);
  }

  disconnect(machine: Machine): void {
    machine.isConnected = false;
    for (const { key } of machine.running.values()) this.#disrupt(key);
    this.#notice(machine);
  }

  repair(machine: Machine): void {
    machine.isOn = true;
    machine.isConnected = true;
    machine.slowness = 1;
    this.#notice(machine);
    for (const pod of this.pods.lister.all()) this.#look(pod);
    const known = new Set(this.pods.lister.all().map(({ metadata }) => metadata.uid));
    for (const uid of machine.running.keys()) if (!known.has(uid)) this.#end(machine, uid, false);
  }

  /** Ends a container of a random pod. The machine starts it again. */
  crashPod(machine: Machine): void {
    const [uid, pod] = [...machine.running][Math.floor(this.#world.random() * machine.running.size)] ?? [];
    if (uid === undefined || pod === undefined || !pod.isReady) return;
    pod.isReady = false;
    this.#disrupt(pod.key);
    this.#act(machine, uid, 0, (object) => this.#writeReady(object, false));
    this.#world.time.after(repairMilliseconds * this.#world.random(), machine.name, () => {
      pod.isReady = true;
      this.#act(machine, uid, 0, (object) => this.#writeReady(object, true));
    });
  }

  #disrupt(key: string): void {
    const pod = this.pods.lister.byKey(key);
    if (pod !== null) this.#onDisruption(pod);
  }

  #notice(machine: Machine): void {
    this.#world.time.after(lossMilliseconds, 'members', () => {
      machine.isOnline = machine.isOn && machine.isConnected;
    });
  }

  /**
   * Regularly checks all machines that can reach the API. A machine reports itself as ready if the API shows
   * another state.
   */
  #report(): void {
    this.#world.time.after(reportMilliseconds, 'machines', () => {
      this.#report();
      for (const machine of this.all)
        if (machine.isOn && machine.isConnected) void this.#reportReady(machine);
    });
  }

  async #reportReady({ name }: Machine): Promise<void> {
    const node = this.#nodes.lister.get('', name);
    if (node === null) return;
    const ready = listAt(node, 'status', 'conditions').find(
      (one) => (one as { type?: string }).type === 'Ready',
    ) as { status?: string } | undefined;
    if (ready?.status === 'True') return;
    const ref = { ...refIn(resources.nodes, node.metadata), subresource: 'status' };
    const body = { status: { conditions: this.#readyConditions() } };
    await this.#world.client.patch(ref, { kind: 'merge', body });
  }

  #readyConditions(): readonly NodeCondition[] {
    const lastTransitionTime = this.#now();
    return [{ type: 'Ready', status: 'True', reason: 'KubeletReady', message: 'ready', lastTransitionTime }];
  }

  #now(): string {
    return timeOf(clockOf(this.#world, '', () => true).wallNow());
  }

  /** Plans the next step for a pod. */
  #look(pod: ApiObject): void {
    const machine = this.all.find(({ name }) => name === stringAt(pod, 'spec', 'nodeName'));
    const { uid = '' } = pod.metadata;
    if (machine === undefined || !machine.isOn || !machine.isConnected || this.#busy.has(uid)) return;
    const current = this.pods.lister.byKey(keyOf(pod));
    const isGone = current === null || current.metadata.uid !== uid;
    const isRunning = machine.running.has(uid);
    if (isGone) {
      if (isRunning) this.#end(machine, uid, false);
    } else if (isSet(current.metadata, 'deletionTimestamp')) this.#end(machine, uid, true);
    else if (['Succeeded', 'Failed'].includes(stringAt(current, 'status', 'phase'))) return;
    else if (!isRunning) this.#start(machine, current);
    else if (machine.running.get(uid)?.isReady && !isReady(current))
      // The cluster marked the machine's pods as not ready while it considered the machine lost. Report them
      // as ready again.
      this.#step(machine, uid, reportMilliseconds, () => this.#writeReady(current, true));
  }

  #start(machine: Machine, pod: ApiObject): void {
    const { uid = '' } = pod.metadata;
    const running = { key: keyOf(pod), ownerKind: controllerOf(pod)?.kind ?? '', isReady: true };
    this.#step(machine, uid, startMilliseconds * machine.slowness, async () => {
      const current = this.pods.lister.byKey(running.key);
      if (current?.metadata.uid !== uid || isSet(current.metadata, 'deletionTimestamp')) return;
      this.#checkIdentity(machine, running);
      machine.running.set(uid, running);
      await this.#writeReady(current, true);
      if (running.ownerKind === 'Job') this.#finishLater(machine, uid);
    });
  }

  #checkIdentity({ name }: Machine, { key, ownerKind }: RunningPod): void {
    if (ownerKind !== 'StatefulSet') return;
    const other = this.all.find(({ running }) => [...running.values()].some((pod) => pod.key === key));
    if (other !== undefined)
      this.#world.fail('an identity runs once', `${key} starts on ${name}, but still runs on ${other.name}`);
  }

  #finishLater(machine: Machine, uid: string): void {
    const { random } = this.#world;
    const phase = random() < failedJobShare ? 'Failed' : 'Succeeded';
    this.#act(machine, uid, jobMilliseconds * random(), async (pod) => {
      machine.running.delete(uid);
      await this.#writeStatus(pod, { phase, conditions: [this.#condition(false)] });
    });
  }

  /**
   * @param isConfirmed whether the pod still exists in the API, which waits for the machine to confirm that
   * the pod has stopped
   */
  #end(machine: Machine, uid: string, isConfirmed: boolean): void {
    this.#step(machine, uid, endMilliseconds * machine.slowness, async () => {
      machine.running.delete(uid);
      const pod = this.pods.lister.all().find(({ metadata }) => metadata.uid === uid);
      if (!isConfirmed || pod === undefined) return;
      const ref = refIn(resources.pods, pod.metadata);
      await this.#world.client.remove(ref, { uid, graceSeconds: 0 });
    });
  }

  /**
   * Does `work` later, and then plans the pod's next step. Until then, no other step is planned for the pod.
   */
  #step(machine: Machine, uid: string, milliseconds: number, work: () => Promise<void>): void {
    this.#busy.add(uid);
    const { time, random } = this.#world;
    time.after(milliseconds * (0.5 + random()), machine.name, () => {
      const done = machine.isOn && machine.isConnected ? work().catch(() => {}) : Promise.resolve();
      void done.then(() => {
        this.#busy.delete(uid);
        const pod = this.pods.lister.all().find(({ metadata }) => metadata.uid === uid);
        if (pod !== undefined) this.#look(pod);
      });
    });
  }

  /** Runs `work` after a delay, unless the pod has stopped by then. */
  #act(machine: Machine, uid: string, milliseconds: number, work: (pod: ApiObject) => Promise<void>): void {
    this.#world.time.after(milliseconds, machine.name, () => {
      const pod = this.pods.lister.all().find(({ metadata }) => metadata.uid === uid);
      if (pod === undefined || !machine.running.has(uid)) return;
      if (machine.isConnected) void work(pod).catch(() => {});
      // The machine reports the change when it is connected again.
      else this.#act(machine, uid, repairMilliseconds, work);
    });
  }

  #writeReady(pod: ApiObject, isReady: boolean): Promise<void> {
    const podIP = this.#addressOf(pod.metadata.uid ?? '');
    const conditions = [this.#condition(isReady)];
    return this.#writeStatus(pod, { phase: 'Running', podIP, podIPs: [{ ip: podIP }], conditions });
  }

  #addressOf(uid: string): string {
    const number = this.#addresses.size + 1;
    const address = this.#addresses.get(uid) ?? `10.42.${number >> 8}.${number & 255}`;
    this.#addresses.set(uid, address);
    return address;
  }

  #condition(isReady: boolean): object {
    return { type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: this.#now() };
  }

  async #writeStatus(pod: ApiObject, status: object): Promise<void> {
    const ref = { ...refIn(resources.pods, pod.metadata), subresource: 'status' };
    const metadata = { uid: pod.metadata.uid };
    await this.#world.client.patch(ref, { kind: 'strategic', body: { metadata, status } });
  }
}
