/** The parts of the node that CSI uses. */
import type { ApiClient } from '../../client/api-client.ts';
import type { FurtherResources } from '../../network/follow.ts';
import type { NodeContext } from '../context.ts';

export interface CsiOptions
  extends Pick<NodeContext, 'nodeName' | 'api' | 'directories' | 'ask' | 'clock' | 'log' | 'signal'> {
  /** Reads VolumeAttachments. The node's user cannot tell a missing one from a forbidden one. */
  readonly master: ApiClient;
  readonly follow: FurtherResources['follow'];
  /** For the records of what drivers were asked to mount. */
  readonly recordDirectory: string;
  /** For the marks of finished mounts. It must be empty after a restart of the machine. */
  readonly markDirectory: string;
  /** Default: reads those of this process. */
  readonly mountPoints?: () => readonly string[];
}
