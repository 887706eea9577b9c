/** Keeps the kernel's rules in step with the setting `managementPorts`. */

import { derived } from '../../base/derived.ts';
import { type AskHelper, askHelper } from '../../base/helper.ts';
import { poolEntries } from '../../config/addons/address-pool.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { keepRules, keepTables } from '../../kubernetes/network/kept-tables.ts';
import type { ComponentContext } from '../component.ts';
import { noVisitorRules, visitorRules } from './machine-ports.ts';

export interface ClosedPorts {
  /** False while ports are open that must be closed. The node must then take no address. */
  readonly isReady: () => boolean;
  readonly warnings: () => readonly string[];
  readonly remove: () => Promise<unknown>;
}

export function closePorts({ config, reservedPorts, clock, log, signal }: ComponentContext): ClosedPorts {
  const wanted = derived(
    () => [config()],
    (now) => visitorRules(now, reservedPorts().keys()),
  );
  const ask: AskHelper = (request) => askHelper(request, config().containers.helper);
  const tables = keepTables({ ask, clock, log, signal });
  const { written, failure } = keepRules({ tables, clock, signal }, 'visitors', wanted);
  let isWritten = false;
  void written.then(() => {
    isWritten = true;
  });
  return {
    isReady: () => wanted() === noVisitorRules || isWritten,
    warnings: () => {
      const { managementPorts, ...settings } = addonSettings(config(), 'load-balancer');
      if (managementPorts === 'open') return [];
      if (poolEntries(settings).length === 0)
        return [
          'managementPorts=closed has no effect at the nodes’ own addresses: also set addresses=FIRST-LAST.',
        ];
      return failure()
        ? [`managementPorts=closed is not in force on this node (${failure()}): see trivet logs system.`]
        : [];
    },
    remove: () => ask({ operation: 'nft', input: noVisitorRules }).catch(() => null),
  };
}
