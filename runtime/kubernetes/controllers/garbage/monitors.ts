/**
 * Watches the metadata of all objects that can be deleted. Informers are opened and closed as resources
 * appear and disappear.
 */

import { pause } from '../../../base/clock.ts';
import { type DiscoveredResource, discoverResources } from '../../client/discover.ts';
import {
  type Change,
  type Informer,
  type InformerOptions,
  openInformer,
} from '../../client/machinery/informer.ts';

export type Monitors = ReturnType<typeof openMonitors>;

interface Monitor {
  readonly of: DiscoveredResource;
  readonly informer: Informer;
  readonly stop: AbortController;
  /** Resolves when the informer has synced, or after `maxSyncMilliseconds`. */
  readonly settled: Promise<void>;
}

/**
 * Wait at most this long for one informer: a resource that cannot be listed must not stop garbage collection
 * for the others.
 */
const maxSyncMilliseconds = 30_000;

/** Events change often and do not own anything, so they are not watched. */
const ignored: ReadonlySet<string> = new Set(['/events', 'events.k8s.io/events']);

export function openMonitors(
  options: Omit<InformerOptions, 'of'>,
  onChange: (of: DiscoveredResource, change: Change) => void,
) {
  const monitors = new Map<string, Monitor>();
  let known: readonly DiscoveredResource[] = [];
  const open = (of: DiscoveredResource): Monitor => {
    const stop = new AbortController();
    const signal = AbortSignal.any([options.signal, stop.signal]);
    const { group, version, resource } = of;
    const listed = { group, version, resource, namespace: '', metadataOnly: true };
    const informer = openInformer({ ...options, signal, of: listed });
    informer.listen((change) => onChange(of, change));
    const settled = Promise.race([informer.synced, pause(options.clock, maxSyncMilliseconds, signal)]);
    return { of, informer, stop, settled };
  };
  return {
    /** Finds the resource that an owner reference names; null if there is no such kind. */
    resourceOf: (apiVersion: string, kind: string): DiscoveredResource | null => {
      const slash = apiVersion.indexOf('/');
      const group = slash < 0 ? '' : apiVersion.slice(0, slash);
      const version = apiVersion.slice(slash + 1);
      const found = known.filter(
        (one) => one.group === group && one.kind === kind && one.verbs.includes('get'),
      );
      return found.find((one) => one.version === version) ?? null;
    },
    /** Whether all informers have synced. */
    isComplete: () => [...monitors.values()].every(({ informer }) => informer.hasSynced()),
    /** Resolves when every informer has synced or has taken too long, including those added meanwhile. */
    synced: async () => {
      for (let count = -1; count !== monitors.size;) {
        count = monitors.size;
        await Promise.all([...monitors.values()].map(({ settled }) => settled));
      }
    },
    /** Reads which resources the server has, and opens or closes informers. Rejects with `ApiError`. */
    discover: async () => {
      const { resources, stale } = await discoverResources(options.client);
      // If an extension API server does not answer, keep the resources that the last discovery found for its
      // groups.
      const silent = known.filter(({ group, version }) => stale.includes(`${group}/${version}`));
      known = [
        ...resources.filter((one) => !silent.some((other) => nameOf(one) === nameOf(other))),
        ...silent,
      ];
      const wanted = new Map(known.filter(isFollowed).map((of) => [nameOf(of), of]));
      for (const [name, of] of wanted) if (!monitors.has(name)) monitors.set(name, open(of));
      for (const [name, { of, informer, stop }] of monitors) {
        if (wanted.has(name)) continue;
        stop.abort();
        monitors.delete(name);
        for (const old of informer.lister.all()) onChange(of, { old, next: null });
      }
    },
  };
}

function isFollowed({ group, resource, verbs, isPreferred }: DiscoveredResource): boolean {
  const follows = ['delete', 'list', 'watch'].every((verb) => verbs.includes(verb));
  return isPreferred && follows && !ignored.has(`${group}/${resource}`);
}

function nameOf({ group, version, resource }: DiscoveredResource): string {
  return `${group}/${version}/${resource}`;
}
