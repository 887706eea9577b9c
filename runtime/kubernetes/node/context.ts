/** The context of the node agent. Each part picks the fields that it needs, and gets the whole object. */
import type { Clock } from '../../base/clock.ts';
import type { AskHelper } from '../../base/helper.ts';
import type { Log } from '../../base/logging/log.ts';
import type { Pod } from '../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { CriClient } from './engine/cri-client.ts';
import type { TellEvent } from './events.ts';
import type { PodDirectories } from './pods/paths.ts';

export interface NodeContext {
  readonly nodeName: string;
  /** The node's own user. It may read only the objects that its pods name. */
  readonly api: ApiClient;
  readonly engine: CriClient;
  /** For containerd's own API. */
  readonly engineSocket: string;
  readonly directories: PodDirectories;
  readonly ask: AskHelper;
  readonly tell: TellEvent;
  /** The pods of this node that have not ended. */
  readonly pods: () => readonly Pod[];
  /** The pod in the API; null if there is none with this UID. */
  readonly findPod: (uid: string) => Pod | null;
  readonly hostAddresses: () => readonly string[];
  /** The node's resources for pods. */
  readonly allocatable: () => Readonly<Record<string, string>>;
  /** Queues the pod with this UID, because its containers, probes, hooks, files or tokens need attention. */
  readonly onChange: (uid: string) => void;
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
}
