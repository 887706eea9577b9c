/** Reads the volumes as the dashboard does: from this node's replica, so that it works without a quorum. */
import { AdminRefusal } from '../../admin/server.ts';
import { within } from '../../base/within.ts';
import { masterUser } from '../../kubernetes/client/open-context.ts';
import type { ComponentContext } from '../component.ts';
import { readText } from '../site-copy/read-text.ts';
import { Rights, readSiteCopy } from '../site-copy/rights.ts';
import { maxObjects } from '../site-copy/stored-objects.ts';
import { describeVolumes, measurementsIn } from './describe-volumes.ts';
import { roomOf } from './volume-room.ts';
import type { VolumeView } from './volume-view.ts';

export interface ListedVolume extends VolumeView {
  /** Null if no pod has mounted it, or if its node does not answer. */
  readonly usedBytes: number | null;
  /** Set if its disk has less room than its size leaves. */
  readonly diskFreeBytes?: number;
}

export interface VolumesAnswer {
  readonly volumes: readonly ListedVolume[];
  readonly warnings: readonly string[];
}

const limitMilliseconds = 20_000;

type Services = Pick<ComponentContext, 'store' | 'server' | 'status'>;

export async function listVolumes(services: Services): Promise<VolumesAnswer> {
  const { server } = services;
  const { own, hasQuorum, volumes, warnings } = await readVolumes(services);
  const asked = own.nodes.filter(
    ({ name, online }) => hasQuorum && online && volumes.some(({ node }) => node === name),
  );
  const summaries = asked.map(({ name }) =>
    readText(
      (request) => server.handleAs(masterUser, request),
      `/api/v1/nodes/${encodeURIComponent(name)}/proxy/stats/summary`,
      {},
    )
      .then(JSON.parse)
      .catch(() => null),
  );
  const used = measurementsIn(await Promise.all(summaries));
  return {
    volumes: volumes.map((one) => {
      const measured = used.get(`${one.namespace}/${one.name}`);
      const room = measured && roomOf(measured, one);
      return {
        ...one,
        usedBytes: room?.usedBytes ?? null,
        ...(room?.isOfDisk && { diskFreeBytes: room.freeBytes }),
      };
    }),
    warnings,
  };
}

/** The list is complete and current if there are no warnings. */
export async function readVolumes({ store, status }: Services) {
  const [own, copy] = await Promise.all([status(), within(limitMilliseconds, readSiteCopy(store, null))]);
  if (copy === null)
    throw new AdminRefusal(
      'unavailable',
      'This node cannot read the cluster’s data. Ask a voter: see "trivet status".',
    );
  const rights = new Rights(masterUser, copy);
  const hasQuorum = own.leader !== null && own.time !== null;
  const volumes = describeVolumes(rights, hasQuorum ? own.nodes : null);
  return {
    own,
    hasQuorum,
    volumes,
    warnings: [
      ...(hasQuorum ? [] : [`${own.self.name} reaches no quorum, so this list may be out of date.`]),
      ...rights.shortened.map((name) => `Only the first ${maxObjects} ${name} were read.`),
    ],
  };
}
