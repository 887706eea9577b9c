/** Opens the informers of the node agent and its network, all through the local copy. */

import { mkdirSync, symlinkSync } from 'node:fs';
import { isIP } from 'node:net';
import path from 'node:path';
import { messageOf } from '../../../base/message-of.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import { openInformers } from '../../client/machinery/informers.ts';
import { type Resource, resources } from '../../client/object-ref.ts';
import type { NodeContext } from '../context.ts';
import type { NodeClients } from '../node-clients.ts';
import { isFinal } from '../plan/phase.ts';
import { podsOfNode } from '../run-pods.ts';
import { completeCopy } from './complete-copy.ts';
import { furtherResources } from './further-resources.ts';
import type { LocalCopy } from './local-copy.ts';
import { followOwnEndpoints } from './own-endpoints.ts';
import type { Quorum } from './quorum.ts';

export interface FollowObjectsOptions
  extends NodeClients,
    Pick<NodeContext, 'nodeName' | 'hostAddresses' | 'clock' | 'log' | 'signal'> {
  readonly copy: LocalCopy;
  readonly quorum: Quorum;
  readonly isResuming?: boolean;
  /** The directory in which the network plugin records the addresses of pods. */
  readonly addressDirectory: string;
}

export function followObjects(options: FollowObjectsOptions) {
  const { nodeName, copy, clock, log, signal } = options;
  const context = { clock, random: Math.random, log, signal };
  const ofCluster = openInformers({ ...context, client: options.reader });
  const open = new Map<string, Informer>();
  const of = <Type>(name: Resource<Type>): Informer<Type> => {
    const informer = open.get(name.resource) ?? copy.follow(name.resource, ofCluster.of(name));
    open.set(name.resource, informer);
    return informer as Informer<Type>;
  };
  const pods = copy.follow('pods', podsOfNode(openInformers({ ...context, client: options.api }), nodeName));
  const services = of(resources.services);
  const slices = of(resources.endpointSlices);
  const own = followOwnEndpoints({ ...options, pods, services, slices });
  open.set(resources.endpointSlices.resource, own.slices);
  completeCopy({ ...context, copy, pods, api: options.master });
  pods.synced
    .then(() => reserveAddresses(options.addressDirectory, pods.lister.all()))
    .catch((error: unknown) => log.warn({ error: messageOf(error) }, 'pods may get new addresses'));
  return {
    forPods: { pods, services, endpointSlices: slices, copy, onObserved: own.observe },
    /** Every resource that the network asks for becomes a part of the copy. */
    forNetwork: {
      pods: own.pods,
      informers: { of },
      ...furtherResources({ ...options, client: options.master }),
    },
  };
}

/**
 * Lets pods keep their addresses across a restart of the machine. Without a quorum, other nodes learn no new
 * addresses, and would send a Service's connections to whichever pod has the old one. The network plugin
 * reads these entries (`image/builder/native/source/cni/addresses.h`). Call this before the first sandbox
 * starts. An address that was used since the machine started stays as it is.
 * @throws the file system's error
 */
function reserveAddresses(directory: string, pods: readonly Pod[]): void {
  mkdirSync(directory, { recursive: true });
  for (const { metadata, spec, status: { podIP = '', phase } = {} } of pods) {
    if (isIP(podIP) === 0 || spec?.hostNetwork || isFinal(phase)) continue;
    try {
      symlinkSync(`=${metadata?.uid}`, path.join(directory, podIP));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
}
