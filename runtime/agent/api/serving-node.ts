/** The current parts of a node that serves the Kubernetes API. */
import type { LiveConfig } from '../../config/live-config.ts';
import type { NodeComponents } from './node-components.ts';
import type { ApiService } from './service.ts';

export interface ServingNode {
  readonly config: () => LiveConfig;
  /** Null until the node knows the cluster's ranges of addresses. */
  readonly components: () => NodeComponents | null;
  /** Null until the node also knows the cluster's keys. */
  readonly service: () => ApiService | null;
  readonly hasQuorum: () => boolean;
}
