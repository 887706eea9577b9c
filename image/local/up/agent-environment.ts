/** The environment variables for the programs of a local node. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { ClusterPlan } from './cluster-plan.ts';

const unitFile = path.join(import.meta.dirname, '../../builder/units/system/trivet.service');
const privateRanges = '10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,127.0.0.0/8,localhost,.svc,.cluster.local';

/**
 * Reads the settings for memory and threads from the image's systemd unit, so that agents run as on a device.
 */
export function unitEnvironment(): Record<string, string> {
  const lines = readFileSync(unitFile, 'utf8').matchAll(
    /^Environment="?((?:NODE_OPTIONS|MALLOC_\w+)=[^"\n]*)/gm,
  );
  return Object.fromEntries([...lines].map(([, text = '']) => text.split(/=(.*)/).slice(0, 2)));
}

/** The proxy of this machine, with exceptions for the cluster's own addresses. */
export function proxyEnvironment(own: NodeJS.ProcessEnv): Record<string, string> {
  const read = (name: string): string => own[name] || own[name.toLowerCase()] || '';
  const proxies = ['HTTP_PROXY', 'HTTPS_PROXY'].filter(read).map((name) => [name, read(name)]);
  if (proxies.length === 0) return {};
  return {
    ...Object.fromEntries(proxies),
    NO_PROXY: [read('NO_PROXY'), privateRanges].filter(Boolean).join(','),
  };
}

/** Names what the nodes take from this computer. */
export function listBorrowed(
  { isApiOnly, isOffline }: Pick<ClusterPlan, 'isApiOnly' | 'isOffline'>,
  own: NodeJS.ProcessEnv,
): readonly string[] {
  if (isApiOnly) return ['files', 'network', 'authorities'];
  const proxy = Object.keys(proxyEnvironment(own)).length > 0 ? ['proxy'] : [];
  return ['kernel', 'devices', 'clock', ...(isOffline ? [] : ['name server', ...proxy])];
}
