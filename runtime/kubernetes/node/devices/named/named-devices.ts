/**
 * Watches this machine for the devices that the cluster has named, and offers each as a device plugin would.
 * Without definitions, it does nothing.
 */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../../../base/message-of.ts';
import { repeat } from '../../../../base/repeat.ts';
import {
  type DeviceDefinition,
  deviceResourcePrefix,
  explainForbidden,
  readDeviceObject,
} from '../../../../config/devices-schema.ts';
import type { ConfigMap } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { Informer } from '../../../client/machinery/informer.ts';
import type { CountedResources } from '../../../controllers/nodes/node-object.ts';
import type { NodeContext } from '../../context.ts';
import type { DeviceGrant } from '../device-grant.ts';
import type { DeviceSupply } from '../device-plugin.ts';
import { cdiKind, cdiSpecOf, findUnits, type Unit } from './find-units.ts';
import type { MachineDevices } from './machine-devices.ts';
import { nvidiaMounts } from './nvidia-mounts.ts';

export interface NamedDevicesOptions extends Pick<NodeContext, 'clock' | 'log' | 'signal'> {
  readonly definitions: Informer<ConfigMap>;
  readonly machine: MachineDevices;
  /** In a folder that containerd searches for files of the Container Device Interface. */
  readonly specFile: string;
  /** For example `containerd://1.7.24`. */
  readonly engineVersion: () => string;
}

interface Found {
  readonly definition: DeviceDefinition;
  readonly units: readonly Unit[];
}

const everyMilliseconds = 1_000;
/** libinput ignores the devices that udev has not described. */
const udevData = '/run/udev/data';

export class NamedDevices {
  readonly #options: NamedDevicesOptions;
  readonly #listeners: (() => void)[] = [];
  #definitions: readonly (readonly [string, DeviceDefinition])[] = [];
  /** Null until the definitions are known. */
  #found: ReadonlyMap<string, Found> | null = null;
  /** The ids of the last scan, also those that do not count yet. */
  #seen = new Set<string>();
  #described = '';
  #scanning: AbortController | null = null;

  constructor(options: NamedDevicesOptions) {
    this.#options = options;
    const { definitions, signal } = options;
    void definitions.synced.then(() => {
      if (signal.aborted) return;
      this.#readDefinitions();
      definitions.listen(() => this.#readDefinitions());
    });
  }

  /** The listener is called when a device or a definition has changed. */
  listen(listener: () => void): void {
    this.#listeners.push(listener);
  }

  definitions(): ReadonlyMap<string, DeviceDefinition> {
    return new Map(this.#definitions);
  }

  counts(): CountedResources {
    const entries = [...(this.#found ?? [])].map(([name, { definition, units }]) => {
      const count = units.length * (definition.shares ?? 1);
      return [deviceResourcePrefix + name, { capacity: count, allocatable: count }];
    });
    return Object.fromEntries(entries);
  }

  /** Throws an error with a clause if the namespace cannot have the device now. */
  supplyOf(name: string, namespace: string): DeviceSupply {
    const { definition, units = [] } = this.#found?.get(name) ?? {};
    if (definition === undefined)
      throw new Error('no device has this name: add it to the recipe’s "devices"');
    const obstacle = explainForbidden(name, definition, namespace);
    if (obstacle !== null) throw new Error(obstacle);
    if (units.length === 0) throw new Error('it is not plugged into this machine');
    // Such a version would start the container without the device.
    if (/^containerd:\/\/1\.[0-6]\./.test(this.#options.engineVersion()))
      throw new Error('this machine’s containerd is older than 1.7: install Trivet from a package');
    const shares = Array.from({ length: definition.shares ?? 1 }, (_, share) => share);
    const byShare = new Map(shares.flatMap((share) => units.map((unit) => [`${unit.id}/${share}`, unit])));
    return {
      needsPreStart: false,
      devices: () => new Map([...byShare.keys()].map((id) => [id, true])),
      prefer: async () => [],
      allocate: async (ids) => grantOf(name, [...new Set(ids.map((id) => byShare.get(id)!))]),
      preStart: async () => {},
    };
  }

  /** @param granted the annotations of `grantOf`, by the device's name */
  isLost(granted: ReadonlyMap<string, string>, namespace: string): boolean {
    return [...granted].some(([name, ids]) => {
      if (this.#found === null) return false;
      const { definition, units = [] } = this.#found.get(name) ?? {};
      if (definition === undefined || explainForbidden(name, definition, namespace) !== null) return true;
      return !ids.split(' ').every((id) => units.some((unit) => unit.id === id));
    });
  }

  #readDefinitions(): void {
    const { definitions, clock, log } = this.#options;
    this.#definitions = definitions.lister
      .all()
      .map(readDeviceObject)
      .flatMap(({ name, definition }) => (definition === null ? [] : [[name, definition] as const]));
    const failure = 'the devices of this machine cannot be offered to pods';
    try {
      this.#scan(true);
    } catch (error) {
      log.warn({ error: messageOf(error) }, failure);
    }
    this.#scanning?.abort();
    if (this.#definitions.length === 0) return;
    this.#scanning = new AbortController();
    const signal = AbortSignal.any([this.#scanning.signal, this.#options.signal]);
    void repeat({ clock, log, signal, everyMilliseconds, waitsFirst: true, failure }, () =>
      this.#scan(false),
    );
  }

  /** A new device counts from its second scan on, because its driver creates the files one by one. */
  #scan(isSettled: boolean): void {
    const { machine, log } = this.#options;
    const seen = new Set<string>();
    const found = new Map<string, Found>();
    for (const [name, definition] of this.#definitions) {
      const all = findUnits(name, definition, machine);
      for (const { id } of all) seen.add(id);
      found.set(name, { definition, units: all.filter(({ id }) => isSettled || this.#seen.has(id)) });
    }
    this.#seen = seen;
    const described = JSON.stringify([...found]);
    if (described === this.#described) return;
    this.#writeSpec([...found.values()].flatMap(({ units }) => units));
    for (const [device, { units }] of found)
      if (units.length !== (this.#found?.get(device)?.units.length ?? 0))
        log.info({ device, count: units.length }, 'a device was plugged in or removed');
    [this.#found, this.#described] = [found, described];
    for (const listener of this.#listeners) listener();
  }

  #writeSpec(units: readonly Unit[]): void {
    const { specFile } = this.#options;
    rmSync(`${specFile}.new`, { force: true });
    if (units.length === 0) {
      rmSync(specFile, { force: true });
      return;
    }
    mkdirSync(path.dirname(specFile), { recursive: true });
    writeFileSync(`${specFile}.new`, cdiSpecOf(units));
    renameSync(`${specFile}.new`, specFile);
  }
}

function grantOf(name: string, units: readonly Unit[]): DeviceGrant {
  const hasInput = units.some(({ files }) => files.some((file) => /^\/dev\/(input|dri)\//.test(file.path)));
  const hasNvidia = units.some(({ files }) => files.some((file) => file.path === '/dev/nvidiactl'));
  return {
    envs: {},
    mounts: [
      ...(hasInput && existsSync(udevData)
        ? [{ containerPath: udevData, hostPath: udevData, readOnly: true }]
        : []),
      ...(hasNvidia ? nvidiaMounts() : []),
    ],
    devices: [],
    annotations: { [deviceResourcePrefix + name]: units.map(({ id }) => id).join(' ') },
    cdiDevices: units.map(({ id }) => ({ name: `${cdiKind}=${id}` })),
  };
}
