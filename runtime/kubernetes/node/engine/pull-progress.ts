/**
 * Measures the progress of a pull, which CRI does not report. containerd gives each pull a lease that lists
 * its finished and unfinished downloads. Leases do not name their image, so two pulls from one repository
 * that begin at the same moment can be confused. Therefore never fail a pull only because of these figures.
 */
import { type ContainerdApi, withClient } from './containerd-api.ts';

export interface PullProgress {
  /** The bytes of the image that are on this node. */
  readonly bytes: number;
  /** False while the pull waits for no server, for example because it unpacks layers. */
  readonly isDownloading: boolean;
}

/** With a registry's host name, the label of the blobs that have come from it. */
export const sourceLabel = 'containerd.io/distribution.source.';

/**
 * @param sinceMilliseconds the start of the pull, by this machine's wall clock
 * @throws CriError, also if a download ends during the measurement
 */
export async function measurePull(
  socket: string,
  repository: string,
  sinceMilliseconds: number,
): Promise<PullProgress> {
  return await withClient(socket, async (api) => {
    const leases = (await api.call('listLeases', {})).leases
      .map(({ id, createdAt }) => ({
        id,
        atMilliseconds: (createdAt?.seconds ?? 0) * 1e3 + (createdAt?.nanos ?? 0) / 1e6,
      }))
      .filter(({ id, atMilliseconds }) => atMilliseconds >= sinceMilliseconds && !id.startsWith('trivet-'))
      .toSorted((a, b) => a.atMilliseconds - b.atMilliseconds);
    for (const { id } of leases) {
      const progress = await measureLease(api, id, repository);
      if (progress !== null) return progress;
    }
    return { bytes: 0, isDownloading: true };
  });
}

/** Returns null if the lease belongs to another repository, or has no manifest yet. */
async function measureLease(
  api: ContainerdApi,
  id: string,
  repository: string,
): Promise<PullProgress | null> {
  const { resources } = await api.call('listLeaseResources', { id });
  const ofType = (wanted: string) => resources.filter(({ type }) => type === wanted);
  const blobs = await Promise.all(
    ofType('content').map((one) => api.call('contentInfo', { digest: one.id })),
  );
  const sources = blobs
    .map(({ info }) => Object.entries(info?.labels ?? {}).filter(([key]) => key.startsWith(sourceLabel)))
    .map((labels) => labels.flatMap(([, repositories]) => repositories.split(',')))
    .filter((repositories) => repositories.length > 0);
  // Repositories share layers, so one matching blob is not enough.
  if (sources.length === 0 || !sources.every((repositories) => repositories.includes(repository)))
    return null;
  const downloads = await Promise.all(
    ofType('ingests').map((one) => api.call('writeStatus', { ref: one.id })),
  );
  const sizes = [
    ...blobs.map(({ info }) => info?.size ?? 0),
    ...downloads.map(({ status }) => status?.offset ?? 0),
  ];
  return { bytes: sizes.reduce((sum, size) => sum + size, 0), isDownloading: downloads.length > 0 };
}
