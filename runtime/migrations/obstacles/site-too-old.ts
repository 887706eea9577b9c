/**
 * Stops the update of a site that has not completed its update to 0.5.0. The leader of that version stores a
 * mark when every member runs it and has passed its trial, and removes the mark when an older machine joins.
 */
import { previousVersion, previousVersionMark } from '../../base/previous-version.ts';
import { ownPrefix } from '../../cluster/own-records.ts';
import type { Obstacle } from '../migration.ts';

export const siteTooOld: Obstacle = async ({ get }) =>
  (await get(ownPrefix + previousVersionMark)) !== null
    ? []
    : [
        `First update every machine to Trivet ${previousVersion}, and wait until all have passed their trial. Remove a machine that will not return with trivet remove-node. Then install this version again.`,
      ];
