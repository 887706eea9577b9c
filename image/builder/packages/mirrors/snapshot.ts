/** Finds a package in a snapshot archive, which serves each past state as `archive/NAME/TIME/`. Pure. */
import { BuildError } from '../../../base/build-error.ts';
import type { ArchiveName, Package } from '../package.ts';

/** When the package lists of each archive were signed, in ISO 8601. */
export type ListDates = Readonly<Partial<Record<ArchiveName, string>>>;

/** A snapshot is taken some hours after the lists were signed, so later times are tried too. */
const delaysHours = [0, 3, 6, 12, 24, 72];

/** @param snapshot the archive's address, or that of one state, whose time then replaces `dates`. */
export function snapshotAddresses(snapshot: string, item: Package, dates: ListDates): readonly string[] {
  const [, base, time] = /^(.*?)(?:\/archive(?:\/debian(?:-security)?(?:\/(\d{8}(?:T\d{6}Z)?))?)?)?$/.exec(
    snapshot,
  )!;
  const at = (when: string): string => `${base}/archive/${item.archive}/${when}/${item.path}`;
  if (time !== undefined) return [at(time)];
  const date = dates[item.archive];
  if (date === undefined)
    throw new BuildError(
      'packages',
      `No lock file says when Debian had ${item.name} ${item.version}. Add the time of the first build to the snapshot's address: https://HOST/archive/debian/20260131T120000Z`,
    );
  return delaysHours.map((hours) =>
    at(new Date(Date.parse(date) + hours * 3_600_000).toISOString().replace(/[-:]|\.\d+/g, '')),
  );
}
