/**
 * Keeps the device plugins of this node, and assigns their devices to containers. A container that cannot get
 * its devices waits. A kubelet fails the pod instead, which often happens after a restart of the machine.
 */

import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { writeFileDurably } from '../../../base/files/durable.ts';
import { messageOf } from '../../../base/message-of.ts';
import { deviceResourcePrefix } from '../../../config/devices-schema.ts';
import { devicesOfContainer } from '../../api/named-devices.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CountedResources } from '../../controllers/nodes/node-object.ts';
import { milliOf } from '../container/resources.ts';
import type { NodeContext } from '../context.ts';
import { isFinal } from '../plan/phase.ts';
import { Semaphore } from '../pods/semaphore.ts';
import { StartError } from '../pods/start-error.ts';
import { type Assignment, type Checkpoint, checkpointRecord, readCheckpoint } from './checkpoint.ts';
import type { DeviceGrant, GrantDevices } from './device-grant.ts';
import { connectPlugin, type DevicePlugin } from './device-plugin.ts';
import type { NamedDevices } from './named/named-devices.ts';
import { type DeviceRequest, pickDevices, planDevices } from './plan-devices.ts';
import { type Registration, serveRegistration } from './registration-server.ts';
import { type RegisterPlugin, watchRegistry } from './watch-registry.ts';

export interface NodeDevicesOptions extends Pick<NodeContext, 'log' | 'signal'> {
  readonly kubeletDirectory: string;
  readonly checkpointFile: string;
  readonly bootId: string;
  /** All pods of this node. The list must be complete before the first call of `grant`. */
  readonly pods: () => readonly Pod[];
  /** Called when the result of `counts` may have changed. */
  readonly onChange: () => void;
  /** CSI drivers register in the same directory. */
  readonly registerDriver?: RegisterPlugin;
  readonly named?: NamedDevices;
}

export class NodeDevices {
  readonly #options: NodeDevicesOptions;
  readonly #plugins = new Map<string, DevicePlugin>();
  /** The devices of each resource are assigned to one container at a time. */
  readonly #startLimit = new Map<string, Semaphore>();
  #checkpoint: Checkpoint;

  constructor(options: NodeDevicesOptions) {
    this.#options = options;
    this.#checkpoint = readCheckpoint(options.checkpointFile, options.log);
  }

  /** Accepts plugins until the signal is aborted. A failure is logged, because most pods need no devices. */
  listen(): void {
    const { kubeletDirectory, log, signal } = this.#options;
    const common = { register: (one: Registration) => this.#register(one), log, signal };
    signal.addEventListener('abort', () => {
      for (const plugin of this.#plugins.values()) plugin.close();
    });
    try {
      serveRegistration({ ...common, directory: path.join(kubeletDirectory, 'device-plugins') });
      const handlers = { DevicePlugin: common.register, CSIPlugin: this.#options.registerDriver };
      watchRegistry({ ...common, handlers, directory: path.join(kubeletDirectory, 'plugins_registry') });
    } catch (error) {
      log.error({ error: messageOf(error) }, 'device plugins cannot register');
    }
  }

  /** Counts all devices, and the healthy ones. A resource without its plugin has none. */
  counts(): CountedResources {
    const entries = this.#checkpoint.resources.map((resource) => {
      const health = [...(this.#plugins.get(resource)?.devices().values() ?? [])];
      return [resource, { capacity: health.length, allocatable: health.filter(Boolean).length }];
    });
    return { ...Object.fromEntries(entries), ...this.#options.named?.counts() };
  }

  readonly grant: GrantDevices = async (pod, { name, resources }) => {
    const grants: DeviceGrant[] = [];
    const named = devicesOfContainer({ resources }).map((device) => deviceResourcePrefix + device);
    for (const resource of [...this.#checkpoint.resources, ...named]) {
      const size = milliOf(resources?.limits?.[resource]) / 1000;
      if (size === 0) continue;
      const startLimit = this.#startLimit.get(resource) ?? new Semaphore(1);
      this.#startLimit.set(resource, startLimit);
      try {
        grants.push(await startLimit.take(() => this.#assign(resource, { pod, container: name, size })));
      } catch (error) {
        throw new StartError('CreateContainerConfigError', `waiting for ${resource}: ${messageOf(error)}`);
      }
    }
    return grants;
  };

  async #register(registration: Registration): Promise<void> {
    const { resource } = registration;
    const { log, onChange, signal } = this.#options;
    const plugin = await connectPlugin(registration);
    try {
      signal.throwIfAborted();
      const { resources } = this.#checkpoint;
      if (!resources.includes(resource)) this.#save({ resources: [...resources, resource] });
    } catch (error) {
      plugin.close();
      throw error;
    }
    this.#plugins.get(resource)?.close();
    this.#plugins.set(resource, plugin);
    log.info({ resource }, 'a device plugin has registered');
    const forget = (): void => {
      plugin.close();
      if (signal.aborted || this.#plugins.get(resource) !== plugin) return;
      this.#plugins.delete(resource);
      log.info({ resource }, 'a device plugin has stopped');
      onChange();
    };
    plugin.follow(onChange).then(forget, forget);
  }

  async #assign(resource: string, request: DeviceRequest): Promise<DeviceGrant> {
    const { bootId } = this.#options;
    const { container, size } = request;
    const uid = request.pod.metadata?.uid ?? '';
    const assignments = this.#inUse().filter((one) => one.resource === resource);
    const before = assignments.find((one) => one.uid === uid && one.container === container);
    const valid = before?.bootId === bootId ? before : null;
    const plugin = resource.startsWith(deviceResourcePrefix)
      ? this.#options.named?.supplyOf(
          resource.slice(deviceResourcePrefix.length),
          request.pod.metadata?.namespace ?? '',
        )
      : this.#plugins.get(resource);
    if (plugin === undefined) {
      if (valid !== null && !valid.needsPreStart) return valid.grant;
      throw new Error('its device plugin does not run on this node');
    }
    const choice = planDevices(request, plugin.devices(), assignments);
    if (choice.available.length < size)
      throw new Error(`the container needs ${size}, but ${choice.available.length} are healthy and free`);
    const ids = pickDevices(choice, choice.mustInclude.length < size ? await plugin.prefer(choice) : []);
    const isSame = valid !== null && isDeepStrictEqual(valid.ids, ids);
    const grant = isSame ? valid.grant : await plugin.allocate(ids);
    const assignment = { uid, container, resource, ids, bootId, grant, needsPreStart: plugin.needsPreStart };
    if (!isSame) this.#save({ assignments: [...this.#inUse().filter((one) => one !== before), assignment] });
    await plugin.preStart(ids);
    return grant;
  }

  /** Returns the assignments of the pods that have not ended. */
  #inUse(): readonly Assignment[] {
    const active = this.#options.pods().filter(({ status }) => !isFinal(status?.phase));
    const uids = new Set(active.map(({ metadata }) => metadata?.uid));
    return this.#checkpoint.assignments.filter(({ uid }) => uids.has(uid));
  }

  #save(change: Partial<Checkpoint>): void {
    const next = { ...this.#checkpoint, ...change };
    writeFileDurably(this.#options.checkpointFile, checkpointRecord.encode(next));
    this.#checkpoint = next;
  }
}
