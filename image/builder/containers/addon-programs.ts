/** The programs that addons run in pods. Each row becomes one container image. Pure. */

import type { PodPrograms } from '../../../runtime/components/declaration.ts';
import { addonNeeds } from '../../../runtime/components/needs.ts';
import type { AddonName } from '../../../runtime/config/addons/list.ts';

export interface AddonPrograms extends PodPrograms {
  readonly addon: AddonName;
}

/** In the order of the addons' list. If a slot is too small, the last rows are left out first. */
export const addonPrograms: readonly AddonPrograms[] = addonNeeds.flatMap(({ addon, podPrograms }) =>
  podPrograms ? { addon, ...podPrograms } : [],
);
