/** The data and functions of a node that every part of its network uses. */
import type { networkInterfaces } from 'node:os';
import type { Clock } from '../controllers/machinery/clock.ts';
import type { Informer } from '../controllers/machinery/informer.ts';
import type { Informers } from '../controllers/machinery/informers.ts';
import type { Log } from '../logging/log.ts';
import type { AskHelper } from '../node/helper.ts';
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
  readonly informers: Informers;
  readonly services: ServiceIndex;
  /** The pods of this node, for their host ports. Default: none. */
  readonly pods?: Informer;
  readonly members: Members;
  readonly ask: AskHelper;
  /** The network interfaces. Default: those of this machine. */
  readonly interfaces?: typeof networkInterfaces;
  /** The links with these names. Default: those of this machine. */
  readonly links?: (names: string[]) => readonly Link[];
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
}
