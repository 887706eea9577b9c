/** Keeps the kernel's rules in step with the setting `managementPorts`. */

import { pause } from '../../base/clock.ts';
import { derived } from '../../base/derived.ts';
import { askHelper } from '../../base/helper.ts';
import { messageOf } from '../../base/message-of.ts';
import { poolEntries } from '../../config/addons/address-pool.ts';
import { addonSettings } from '../../config/addons/list.ts';
import type { ComponentContext } from '../component.ts';
import { noVisitorRules, visitorRules } from './machine-ports.ts';

export interface ClosedPorts {
  /** False while ports are open that must be closed. The node must then take no address. */
  readonly isReady: () => boolean;
  readonly warnings: () => readonly string[];
  readonly remove: () => Promise<unknown>;
}

const everyMilliseconds = 1_000;
/** The rules are written again at this interval, because the reload of a firewall may have removed them. */
const repairMilliseconds = 60_000;

export function closePorts({ config, reservedPorts, clock, signal }: ComponentContext): ClosedPorts {
  const wanted = derived(
    () => [config()],
    (now) => visitorRules(now, reservedPorts().keys()),
  );
  const write = (input: string) => askHelper({ operation: 'nft', input }, config().containers.helper);
  let written = { rules: '', atMilliseconds: 0 };
  let problem = '';
  void (async () => {
    for (; !signal.aborted; await pause(clock, problem ? 5 * everyMilliseconds : everyMilliseconds, signal)) {
      const rules = wanted();
      const isDue = rules !== noVisitorRules && clock.now() - written.atMilliseconds >= repairMilliseconds;
      if (rules === written.rules && !isDue) continue;
      problem = await write(rules).then(() => '', messageOf);
      if (problem === '') written = { rules, atMilliseconds: clock.now() };
    }
  })();
  return {
    isReady: () => wanted() === noVisitorRules || written.rules !== '',
    warnings: () => {
      const { managementPorts, ...settings } = addonSettings(config(), 'load-balancer');
      if (managementPorts === 'open') return [];
      if (poolEntries(settings).length === 0)
        return [
          'managementPorts=closed has no effect at the nodes’ own addresses: also set addresses=FIRST-LAST.',
        ];
      return problem
        ? [`managementPorts=closed is not in force on this node (${problem}): see trivet logs system.`]
        : [];
    },
    remove: () => write(noVisitorRules).catch(() => null),
  };
}
