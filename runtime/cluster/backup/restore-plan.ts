/** Decides what a restore tells the operator before it begins, and which consent it needs. Pure. */
import { compareVersions } from '../../base/version-order.ts';
import { claimKey, type Manifest, megabytes, type SavedVolume, type WritingImage } from './manifest.ts';
import {
  compareImages,
  compareReleases,
  type NamedRelease,
  type ReleaseOrder,
  type SavedRelease,
} from './saved-release.ts';

export interface PlanItem {
  readonly topic: 'backup' | 'release' | 'claim' | 'live copy' | 'no data' | 'objects' | 'access' | 'note';
  /** A clause. */
  readonly text: string;
  /** The option without which the restore is refused. */
  readonly needs?: '--allow-other-release' | '--allow-live-copy';
}

const unnamed: PlanItem = {
  topic: 'release',
  text: 'the backup names none, because its format had no list of releases',
};

/**
 * A restored site needs no consent here, because it keeps the backup's release until it gets one.
 * @param offered the release of the restoring machine's image; null if it has no manifests
 */
export function planSiteReleases(
  saved: readonly SavedRelease[] | undefined,
  offered: NamedRelease | null,
): readonly PlanItem[] {
  const unmatched = offered && !saved?.some(({ list }) => list === 'image') ? [offered] : [];
  const own = unmatched.map(
    ({ origin }): PlanItem => ({
      topic: 'release',
      text: `this machine has ${origin}, and applies it unless the data is of a newer or another image`,
    }),
  );
  if (saved === undefined) return [unnamed, ...own];
  const fateOf = (release: SavedRelease): string => {
    if (release.list !== 'image') return 'the site keeps it until another one is published';
    if (offered === null) return 'this machine’s image has no manifests, so its objects stay as they are';
    const order = compareImages(offered, release);
    if (order === 'same') return 'this machine has the same';
    if (order === 'newer') return `this machine has the newer ${offered.origin}, which replaces it at once`;
    return `this machine has ${describeRival(offered, order)}. The application stays at ${release.origin}, and may lack its container images, until you update the machines or run "trivet update rollback image --force"`;
  };
  const named = saved.map(
    (one): PlanItem => ({ topic: 'release', text: `the backup has ${one.origin}; ${fateOf(one)}` }),
  );
  return [...named, ...own];
}

/**
 * Compares the releases that have written a namespace's data with those that would get it.
 * @param namespace where the data was saved, and where it goes
 */
export function planRunningReleases(
  saved: readonly SavedRelease[] | undefined,
  running: readonly SavedRelease[],
  namespace: { readonly from: string; readonly to: string },
): readonly PlanItem[] {
  const users = running.filter(({ namespaces }) => namespaces.includes(namespace.to));
  if (saved === undefined) return users.length > 0 ? [unnamed] : [];
  return saved
    .filter(({ namespaces }) => namespaces.includes(namespace.from))
    .map((release): PlanItem => {
      const present = users.find(({ list }) => list === release.list);
      const item = (text: string) =>
        ({ topic: 'release', text: `the backup has ${release.origin}; ${text}` }) as const;
      if (present === undefined) return item(`the site has no such manifests in ${namespace.to}`);
      const order = compareReleases(present, release);
      if (order === 'same') return item('the site runs the same');
      if (order === 'newer')
        return item(
          `the site runs ${present.origin}, which is newer, and whose Jobs do not migrate the data again`,
        );
      return {
        ...item(`the site runs ${describeRival(present, order)}, which can damage newer data`),
        needs: '--allow-other-release',
      };
    });
}

/** Like `planRunningReleases`, for workloads from kubectl or Helm. Only tags with versions have an order. */
export function planRunningImages(
  saved: readonly WritingImage[],
  running: readonly WritingImage[],
): readonly PlanItem[] {
  // The registry does not count, because a mirror has the same program.
  const programOf = ({ image }: WritingImage) =>
    /([^/:@]+)(:[^/]*|@.*)?$/.exec(image.replace(/@.*/, ''))?.[1];
  const versionOf = ({ image }: WritingImage) => /:v?(\d+(\.\d+)*)(-[\w.-]+)?(@|$)/.exec(image)?.[1];
  const isFit = (present: WritingImage, writer: WritingImage): boolean => {
    if (present.digest && present.digest === writer.digest) return true;
    if (present.image === writer.image) return !present.digest || !writer.digest;
    const [own, other] = [versionOf(present), versionOf(writer)];
    return own !== undefined && other !== undefined && compareVersions(own, other) > 0;
  };
  const pairs = saved.flatMap((writer) =>
    running.filter((one) => programOf(one) === programOf(writer)).map((one) => [one, writer] as const),
  );
  const unfit = pairs.length === 0 && saved[0] && running[0] ? [[running[0], saved[0]] as const] : pairs;
  return unfit
    .filter(([present, writer]) => pairs.length === 0 || !isFit(present, writer))
    .map(([present, writer]) => ({
      topic: 'release',
      text: `${writer.image} has written the files; the site runs ${present.image === writer.image ? 'other content under that name' : present.image}, which may be older`,
      needs: '--allow-other-release',
    }));
}

function describeRival({ origin }: NamedRelease, order: ReleaseOrder): string {
  return order === 'older' ? `the older ${origin}` : `another release, ${origin}`;
}

/** @param isChosen whether the operator has named the backup, which is the consent to an incomplete one */
export function planCopies(volumes: readonly SavedVolume[], isChosen: boolean): readonly PlanItem[] {
  return volumes.map((volume): PlanItem => {
    const { consistency, hasCommand } = volume;
    const claim = `${claimKey(volume)}, ${megabytes(volume.bytes)}`;
    if (consistency === 'idle' || consistency === 'frozen') return { topic: 'claim', text: claim };
    const text = `${claim}, was copied while its pods ran`;
    if (consistency === 'live' && hasCommand === false) return { topic: 'live copy', text };
    const dump = hasCommand ? '. If its backup command has written a dump, load that' : '';
    return {
      topic: 'live copy',
      text: `${text}, so a database in it can be corrupt although it starts${dump}`,
      ...((consistency === 'live' || !isChosen) && { needs: '--allow-live-copy' }),
    };
  });
}

/** Says what becomes of the claims that a restored site gets no files for. */
export function planMissingData(manifest: Manifest | null): readonly PlanItem[] {
  if (manifest === null)
    return [{ topic: 'no data', text: 'no PVC gets files; each needs the volume that it had' }];
  const fates = {
    empty: 'starts empty',
    foreign: 'keeps its volume, which the backup lacks',
    failed: 'is reported as lost, and its pods wait',
  };
  return manifest.leftOut.map((one) => ({
    topic: 'no data',
    text: `${claimKey(one)} ${one.isSnapshot ? 'is dropped' : fates[one.kind]} (${one.reason.replace(/\.$/, '')})`,
  }));
}

/** A copy beside the original reaches no program by itself, so it needs no consent. */
export function withoutConsent({ needs, ...item }: PlanItem): PlanItem {
  return item;
}
