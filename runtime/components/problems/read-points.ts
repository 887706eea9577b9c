/** Answers `status.singlePoints` from this node's replica, so it does not depend on the leader's version. */
import { masterUser } from '../../kubernetes/client/open-context.ts';
import type { NodeServices } from '../component.ts';
import { Rights, readSiteCopy } from '../site-copy/rights.ts';
import type { SinglePoints } from './describe-point.ts';
import { findSinglePoints, hasSinglePoints } from './single-points.ts';

export async function readSinglePoints({ status, store }: NodeServices): Promise<SinglePoints | null> {
  const cluster = await status();
  if (!hasSinglePoints(cluster)) return null;
  return findSinglePoints(new Rights(masterUser, await readSiteCopy(store, null)), cluster);
}
