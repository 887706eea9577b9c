/**
 * A held cluster has formed from blank machines in place of a site that has backups. It has never started the
 * application, so a restore may replace it. `components/first-start.ts` writes these objects.
 */
import type { StateView } from '../../datastore/state-machine/reading.ts';

/** A Secret in `kube-system`, which exists while the cluster is held. */
export const holdName = 'trivet-awaits-restore';
/** A ConfigMap in `kube-system`, which ends the hold for good. */
export const startName = 'trivet-first-start';

export function isHeld(view: StateView): boolean {
  const has = (resource: string, name: string) =>
    view.get(Buffer.from(`/registry/${resource}/kube-system/${name}`)) !== null;
  return has('secrets', holdName) && !has('configmaps', startName);
}
