/** The parts of a node's running network that addons use. All of them work without a quorum. */
import type { AskHelper } from '../../../base/helper.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import type { Informers } from '../../client/machinery/informers.ts';
import type { FurtherResources } from '../../network/follow.ts';
import type { SharedNetwork } from '../../network/run-network.ts';
import type { Quorum } from '../local-copy/quorum.ts';

/** These objects outlive an addon, so wrap each listener with `context.guard`. */
export interface NodeNetwork extends SharedNetwork, FurtherResources {
  readonly nodeName: string;
  /** The `spec.podCIDRs` of this node. */
  readonly podRanges: readonly string[];
  readonly ask: AskHelper;
  /** For Services, EndpointSlices and Nodes. Use `follow` for other resources. */
  readonly informers: Informers;
  /** The pods of this node. */
  readonly pods: Informer<Pod>;
  readonly quorum: Pick<Quorum, 'isLost' | 'listen'>;
}
