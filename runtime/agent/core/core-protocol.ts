/** The messages between the main thread and the core thread. */

import type { createServingRequest } from '../../cluster/certificates/certificates.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import type { ClusterRanges } from '../../cluster/network/ranges-record.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import type { Credentials } from '../../peers/trust.ts';

export type ToCore =
  | {
      readonly type: 'request';
      readonly id: number;
      readonly method: string;
      readonly params: Readonly<Record<string, unknown>>;
    }
  /** Asks the core's certificate thread, because a second such thread would load the library again. */
  | {
      readonly type: 'servingRequest';
      readonly id: number;
      readonly parameters: Parameters<typeof createServingRequest>;
    }
  | { readonly type: 'cancel'; readonly id: number }
  /** The answer to `askStatus`. `problem` is null if there is an answer. */
  | {
      readonly type: 'answer';
      readonly id: number;
      readonly answer: unknown;
      readonly problem: { readonly code: string; readonly message: string } | null;
    }
  | { readonly type: 'stop' };

export type FromCore =
  | { readonly type: 'result'; readonly id: number; readonly result: unknown }
  | { readonly type: 'error'; readonly id: number; readonly code: string; readonly message: string }
  | { readonly type: 'event'; readonly id: number; readonly event: unknown }
  /**
   * An operator asks for the status. The main thread answers, because only it knows the state of the machine.
   */
  | { readonly type: 'askStatus'; readonly id: number }
  | { readonly type: 'stopped' }
  | Notice;

export type Notice =
  | { readonly type: 'log'; readonly line: string }
  /** The node has started: its port is open and its data is valid. */
  | { readonly type: 'ready' }
  /** The node is a member and does not need its secret or token any more. */
  | { readonly type: 'enrolled' }
  /** The node is a member and uses these credentials from now on. */
  | { readonly type: 'credentials'; readonly credentials: Credentials }
  /** The keys of the Kubernetes API are known now, or were replaced. */
  | { readonly type: 'apiKeys'; readonly keys: ApiKeys }
  /** Settings of the cluster have changed. */
  | { readonly type: 'settings'; readonly config: LiveConfig }
  /** The cluster's ranges of addresses are known, or have changed. */
  | { readonly type: 'ranges'; readonly ranges: ClusterRanges }
  /** One line for `systemctl status`. */
  | { readonly type: 'statusText'; readonly text: string }
  /** The node cannot continue. The message says why and what to do. */
  | { readonly type: 'fatal'; readonly message: string };
