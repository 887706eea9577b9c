/** Names the release that has written a backup's data, and compares it with another. Pure. */
import * as z from 'zod';
import { compareVersions } from '../../base/version-order.ts';

export const savedReleaseSchema = z.object({
  /** `image`, `fleet`, or the name of a source. */
  list: z.string(),
  /** For an image: its name, a space, and its version. */
  origin: z.string(),
  /** Null for a source, a fleet or a local cluster. */
  version: z.string().nullable(),
  /** A hash of the origin and the objects. */
  id: z.string(),
  /** The IDs of the releases before it, as far as the site remembers them. */
  earlier: z.array(z.string()),
  /** Equal for releases that one site has applied one after the other. */
  history: z.string(),
  /** The namespaces in which it has objects. */
  namespaces: z.array(z.string()),
});
export type SavedRelease = z.infer<typeof savedReleaseSchema>;

export type NamedRelease = Pick<SavedRelease, 'origin' | 'version' | 'id'>;

/** `other`: nothing shows which of the two is newer. */
export type ReleaseOrder = 'same' | 'newer' | 'older' | 'other';

/** Says what `present` is, compared with `saved`. Only the versions of one image have an order. */
export function compareImages(present: NamedRelease, saved: NamedRelease): ReleaseOrder {
  if (present.id === saved.id) return 'same';
  const nameOf = ({ origin }: NamedRelease) => origin.split(' ')[0];
  if (!present.version || !saved.version || nameOf(present) !== nameOf(saved)) return 'other';
  const order = compareVersions(present.version, saved.version);
  return order === 0 ? 'other' : order > 0 ? 'newer' : 'older';
}

/** Like `compareImages`, for two releases of any list. Without versions, the site's history decides. */
export function compareReleases(present: SavedRelease, saved: SavedRelease): ReleaseOrder {
  const order = compareImages(present, saved);
  if (order !== 'other' || present.version !== null || saved.version !== null) return order;
  if (saved.earlier.includes(present.id)) return 'older';
  return present.earlier.includes(saved.id) || present.history === saved.history ? 'newer' : 'other';
}
