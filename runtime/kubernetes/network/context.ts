/** The data and functions of a node that every part of its network uses. */

import type { networkInterfaces } from 'node:os';
import type { Clock } from '../../base/clock.ts';
import type { AskHelper } from '../../base/helper.ts';
import type { Log } from '../../base/logging/log.ts';
import type { FloatingAddresses } from '../../config/addons/address-pool.ts';
import type { Pod } from '../api/schemas/generated/types/api-core-v1.ts';
import type { Informer } from '../client/machinery/informer.ts';
import type { Informers } from '../client/machinery/informers.ts';
import type { KeptTables } from './kept-tables.ts';
import type { Members } from './members.ts';
import type { NodeRange } from './node-network.ts';
import type { ServiceIndex } from './service-index.ts';
import type { Link } from './tunnel/mtu.ts';

export interface NetworkContext {
  readonly nodeName: string;
  /** The address families of this node's pods. */
  readonly ranges: readonly NodeRange[];
  /** The address ranges for Services, for example `10.96.0.0/12`. */
  readonly serviceRanges: readonly string[];
  /**
   * Whether a network outside of the cluster uses addresses of these ranges (`service-networks.ts`). Default:
   * false.
   */
  readonly sharesServiceRange?: () => boolean;
  /** The TCP ports of the API and of the peers. Default: none. */
  readonly managementPorts?: readonly number[];
  /** Default: none. */
  readonly floating?: (() => FloatingAddresses) | undefined;
  /** Where kube-proxy's health check listens. Default: nowhere. */
  readonly proxyHealthAddress?: string | undefined;
  readonly informers: Informers;
  readonly services: ServiceIndex;
  /** The pods of this node, for their host ports. Default: none. */
  readonly pods?: Informer<Pod>;
  readonly members: Members;
  readonly ask: AskHelper;
  readonly tables: KeptTables;
  /** The network interfaces. Default: those of this machine. */
  readonly interfaces?: typeof networkInterfaces;
  /** Default: the setting of this machine. */
  readonly hasIPv6?: () => boolean;
  /** The links with these names. Default: those of this machine. */
  readonly links?: (names: string[]) => readonly Link[];
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
}
