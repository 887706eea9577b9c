/** The connection to one device plugin, with its latest list of devices. */
import { deviceResourcePrefix } from '../../../config/devices-schema.ts';
import { GrpcSocket } from '../engine/grpc-socket.ts';
import type { DeviceGrant } from './device-grant.ts';
import { apiVersion, methods, type PluginMessage } from './plugin-api.ts';
import type { Registration } from './registration-server.ts';

/** The devices of one resource. */
export interface DeviceSupply {
  readonly needsPreStart: boolean;
  /** Whether each device is healthy, by its ID. */
  readonly devices: () => ReadonlyMap<string, boolean>;
  /** Returns the devices that the plugin prefers; none if it has no preference. */
  readonly prefer: (choice: PluginMessage<'Choice'>) => Promise<readonly string[]>;
  readonly allocate: (ids: readonly string[]) => Promise<DeviceGrant>;
  readonly preStart: (ids: readonly string[]) => Promise<void>;
}

export interface DevicePlugin extends DeviceSupply {
  /** Follows the list of devices. Settles when the plugin is gone or closed. */
  readonly follow: (onChange: () => void) => Promise<void>;
  readonly close: () => void;
}

const connectMilliseconds = 10_000;
/** The kubelet has this limit for `PreStartContainer`. Here it applies to all calls. */
const limits = { limitMilliseconds: 30_000 };
const resourcePattern = /^[a-z0-9]([a-z0-9.-]{0,242}[a-z0-9])?\/[A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?$/;

/** Rejects with a message for the plugin. */
export async function connectPlugin({ resource, socket, versions }: Registration): Promise<DevicePlugin> {
  if (!versions.includes(apiVersion))
    throw new Error(`this node supports only the API version ${apiVersion}`);
  if (!resourcePattern.test(resource) || /^requests\.|kubernetes\.io\//.test(resource))
    throw new Error(
      'the resource name must be DOMAIN/NAME outside of kubernetes.io, such as example.com/gpu',
    );
  if (resource.startsWith(deviceResourcePrefix))
    throw new Error(`${deviceResourcePrefix} is for the devices of the recipe: choose another domain`);
  const connection = new GrpcSocket(socket, `the device plugin for ${resource}`);
  try {
    if (!(await connection.isConnected(connectMilliseconds)))
      throw new Error(`no plugin answers at ${socket}`);
    return pluginOf(connection, await connection.call(methods.options, {}, limits));
  } catch (error) {
    connection.close();
    throw error;
  }
}

function pluginOf(connection: GrpcSocket, options: PluginMessage<'Options'>): DevicePlugin {
  const ending = new AbortController();
  let devices = new Map<string, boolean>();
  return {
    needsPreStart: options.preStartRequired,
    devices: () => devices,
    follow: async (onChange) => {
      for await (const list of connection.responses(methods.listAndWatch, {}, { signal: ending.signal })) {
        devices = new Map(list.devices.map(({ id, health }) => [id, health === 'Healthy']));
        onChange();
      }
    },
    prefer: async (choice) => {
      if (!options.getPreferredAllocationAvailable) return [];
      return (
        (await connection.call(methods.prefer, { containers: [choice] }, limits)).containers[0]?.ids ?? []
      );
    },
    allocate: async (ids) => {
      const [grant] = (await connection.call(methods.allocate, { containers: [{ ids }] }, limits)).containers;
      if (grant === undefined) throw new Error('the device plugin has answered Allocate with an empty list');
      return grant;
    },
    preStart: async (ids) => {
      if (options.preStartRequired) await connection.call(methods.preStart, { ids }, limits);
    },
    close: () => {
      ending.abort();
      connection.close();
    },
  };
}
