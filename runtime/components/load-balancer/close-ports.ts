/** Keeps the kernel's rules in step with the setting `managementPorts`. */

import { pause } from '../../base/clock.ts';
import { derived } from '../../base/derived.ts';
import { type AskHelper, askHelper } from '../../base/helper.ts';
import { messageOf } from '../../base/message-of.ts';
import { poolEntries } from '../../config/addons/address-pool.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { keepTables } from '../../kubernetes/network/kept-tables.ts';
import type { ComponentContext } from '../component.ts';
import { noVisitorRules, tablesIn, visitorRules } from './machine-ports.ts';

export interface ClosedPorts {
  /** False while ports are open that must be closed. The node must then take no address. */
  readonly isReady: () => boolean;
  readonly warnings: () => readonly string[];
  readonly remove: () => Promise<unknown>;
}

const everyMilliseconds = 1_000;

export function closePorts({ config, reservedPorts, clock, log, signal }: ComponentContext): ClosedPorts {
  const wanted = derived(
    () => [config()],
    (now) => visitorRules(now, reservedPorts().keys()),
  );
  const ask: AskHelper = (request) => askHelper(request, config().containers.helper);
  let written = { rules: '', isLost: false };
  const send = keepTables({ ask, clock, log, signal }).keep('visitors', () => {
    written.isLost = true;
  });
  const write = (rules: string) => send(rules, tablesIn(rules));
  let problem = '';
  void (async () => {
    for (; !signal.aborted; await pause(clock, problem ? 5 * everyMilliseconds : everyMilliseconds, signal)) {
      const rules = wanted();
      if (rules === written.rules && !written.isLost) continue;
      problem = await write(rules).then(() => '', messageOf);
      if (problem === '') written = { rules, isLost: false };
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
