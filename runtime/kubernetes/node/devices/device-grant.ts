/** Adds the devices that device plugins have granted to the configuration of a container. Pure. */
import type { Container, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CriDraft } from '../engine/cri-messages.ts';

/** A plugin's answer to `Allocate`: everything that one container needs to use its devices. */
export interface DeviceGrant {
  readonly envs: Readonly<Record<string, string>>;
  readonly mounts: readonly (MappedPath & { readonly readOnly: boolean })[];
  readonly devices: readonly (MappedPath & { readonly permissions: string })[];
  readonly annotations: Readonly<Record<string, string>>;
  readonly cdiDevices: readonly { readonly name: string }[];
}

interface MappedPath {
  readonly containerPath: string;
  readonly hostPath: string;
}

/**
 * Returns one grant for each kind of device in the container's limits. Call it before every start.
 * @throws StartError if the container must wait for a device or its plugin
 */
export type GrantDevices = (pod: Pod, container: Container) => Promise<readonly DeviceGrant[]>;

type Config = CriDraft<'ContainerConfig'>;

/** In a conflict, the container's own variables and mounts win, and then the earlier grant. */
export function withDevices(config: Config, grants: readonly DeviceGrant[]): Config {
  if (grants.length === 0) return config;
  const envs = grants.flatMap((grant) => Object.entries(grant.envs).map(([key, value]) => ({ key, value })));
  const mounts = grants.flatMap((grant) =>
    grant.mounts.map(({ readOnly, ...paths }) => ({ ...paths, readonly: readOnly })),
  );
  const devices = grants.flatMap((grant) => grant.devices);
  const cdiDevices = grants.flatMap((grant) => grant.cdiDevices);
  return {
    ...config,
    envs: uniqueBy('key', [...(config.envs ?? []), ...envs]),
    mounts: uniqueBy('containerPath', [...(config.mounts ?? []), ...mounts]),
    devices: uniqueBy('containerPath', [...(config.devices ?? []), ...devices]),
    CDIDevices: uniqueBy('name', cdiDevices),
    annotations: Object.assign({}, ...grants.map((grant) => grant.annotations).reverse(), config.annotations),
  };
}

function uniqueBy<T>(key: keyof T, items: readonly T[]): readonly T[] {
  return items.filter((item, at) => items.findIndex((other) => other[key] === item[key]) === at);
}
