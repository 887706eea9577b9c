/** The limit and the answer that `trivet update install` shares with the cluster’s rollout. */

/** The largest piece of an update file in one request. */
export const updatePieceBytes = 512 * 1024;

/** `risk`: the restart would stop the cluster or a volume. `refused`: the version has failed at this site. */
export type RestartAnswer =
  { readonly kind: 'now' } | { readonly kind: 'wait' | 'risk' | 'refused'; readonly text: string };
