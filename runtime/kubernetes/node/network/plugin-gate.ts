/**
 * Lets a sandbox start only after the node's DaemonSets have installed their CNI plugins. The list of plugins
 * is empty after a boot, and a sandbox that starts earlier lacks its second network or its service mesh.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import { hasCondition } from '../../api/objects/object-state.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { allContainersOf, type ObservedContainer } from '../plan/observed.ts';
import { pluginsPending, StartError } from '../pods/start-error.ts';
import { otherPluginsOf } from './plugin-list.ts';

/** @throws StartError */
export type PluginGate = (pod: Pod) => Promise<void>;

export interface PluginGateOptions {
  /** The directory from which containerd reads the CNI configuration. */
  readonly directory: string;
  /** The pods of this node that have not ended. */
  readonly pods: () => readonly Pod[];
  readonly containersOf: (uid: string) => Promise<readonly ObservedContainer[]>;
  /** False while the node works from its local copy. */
  readonly hasApi: () => boolean;
  readonly clock: Pick<Clock, 'now' | 'wallNow'>;
}

/** An installer that is ready and has run for this long is assumed to add no plugin, as an IPAM's does. */
const settleMilliseconds = 20_000;
/** After this wait for one installer, pods start without its plugin. */
const maxWaitMilliseconds = 180_000;
/** The annotation with which a pod asks Multus for further networks. */
const networksAnnotation = 'k8s.v1.cni.cncf.io/networks';

export function pluginGate(options: PluginGateOptions): PluginGate {
  const { directory, clock } = options;
  /** When a pod first waited for each installer, by the installer's UID. */
  const firstWaits = new Map<string, number>();
  return async (pod) => {
    if (pod.spec?.hostNetwork || writesTo(directory, pod)) return;
    // A mesh can adopt a running pod, but Multus cannot. So a pod with further networks always waits.
    const mustWait = Boolean(pod.metadata?.annotations?.[networksAnnotation]);
    if (!mustWait && !options.hasApi()) return;
    const installers = options.pods().filter((one) => isOfDaemonSet(one) && writesTo(directory, one));
    for (const uid of firstWaits.keys())
      if (!installers.some(({ metadata }) => metadata?.uid === uid)) firstWaits.delete(uid);
    if (installers.length === 0 || installedPlugins(directory).size >= installers.length) return;
    const awaited: string[] = [];
    for (const installer of installers) {
      const { uid = '', namespace, name } = installer.metadata ?? {};
      const since = firstWaits.get(uid) ?? clock.now();
      firstWaits.set(uid, since);
      if (!mustWait && clock.now() - since >= maxWaitMilliseconds) continue;
      if (!hasSettled(installer, await options.containersOf(uid), clock.wallNow()))
        awaited.push(`${namespace}/${name}`);
    }
    if (awaited.length > 0)
      throw new StartError(pluginsPending, `the pod waits for the CNI plugins of ${awaited.join(' and ')}`);
  };
}

function writesTo(directory: string, pod: Pod): boolean {
  const paths = [directory, '/etc/cni/net.d', '/etc/cni'];
  return (pod.spec?.volumes ?? []).some(
    ({ name, hostPath }) =>
      hostPath !== undefined &&
      paths.includes(path.resolve('/', hostPath.path)) &&
      allContainersOf(pod).some(({ volumeMounts = [] }) =>
        volumeMounts.some((mount) => mount.name === name && !mount.readOnly),
      ),
  );
}

function isOfDaemonSet({ metadata }: Pod): boolean {
  return metadata?.ownerReferences?.some(({ kind }) => kind === 'DaemonSet') ?? false;
}

/** containerd uses only the first file in the order of the names. */
function installedPlugins(directory: string): ReadonlySet<string> {
  const [first] = readdirSync(directory)
    .filter((name) => /\.(conf|conflist|json)$/.test(name))
    .sort();
  return otherPluginsOf(first === undefined ? null : readTextIfPresent(path.join(directory, first)));
}

/** The condition alone is not enough, because it can be from before the boot. */
function hasSettled(pod: Pod, runs: readonly ObservedContainer[], wallNow: number): boolean {
  const hasRunLong = ({ name }: { readonly name: string }) =>
    runs.some(
      (run) =>
        run.name === name &&
        run.state === 'running' &&
        Math.abs(wallNow - run.startedMs) >= settleMilliseconds,
    );
  return hasCondition(pod, 'Ready') && (pod.spec?.containers ?? []).every(hasRunLong);
}
