/** Gives a container the time zone of the setting `node.timeZone`. */
import { existsSync, realpathSync } from 'node:fs';
import type { CriDraft } from '../engine/cri-messages.ts';

type Config = CriDraft<'ContainerConfig'>;

/** Returns null if this machine lacks the zone. */
export function zoneFileOf(zone: string): string | null {
  const file = `/usr/share/zoneinfo/${zone}`;
  return existsSync(file) ? realpathSync(file) : null;
}

/**
 * Sets `TZ`, and adds the zone's file, which small images lack. /etc/localtime stays as it is: it is often a
 * link to the file of UTC, which a mount would replace. The container's own `TZ` and mounts win.
 */
export function withTimeZone(config: Config, zone: string | undefined, findFile = zoneFileOf): Config {
  const { envs = [], mounts = [] } = config;
  const own = envs.find(({ key }) => key === 'TZ');
  const name = own?.value ?? zone ?? '';
  const hostPath = zone !== undefined && /^[A-Z][\w+-]*(\/[A-Z][\w+-]*)*$/.test(name) ? findFile(name) : null;
  const isMounted = (file: string): boolean =>
    mounts.some(({ containerPath }) => `${file}/`.startsWith((containerPath ?? '').replace(/\/?$/, '/')));
  if (hostPath === null) return config;
  const containerPath = `/usr/share/zoneinfo/${name}`;
  return {
    ...config,
    envs: own ? envs : [...envs, { key: 'TZ', value: name }],
    mounts: isMounted(containerPath) ? mounts : [...mounts, { containerPath, hostPath, readonly: true }],
  };
}
