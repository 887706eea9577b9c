/** The clients, clock and log that every controller gets. */

import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/logging/log.ts';
import type { QueueMeter } from '../apiserver/metrics/queue-metrics.ts';
import type { ApiClient } from './api-client.ts';
import type { Informers } from './machinery/informers.ts';

export interface ControllerContext {
  /**
   * A client with the identity `system:serviceaccount:kube-system:NAME`. Its role limits what that controller
   * may do.
   */
  readonly clientOf: (name: string) => ApiClient;
  /**
   * A client with the identity `system:kube-controller-manager`, for the shared informers and the token
   * Secrets of service accounts.
   */
  readonly manager: ApiClient;
  /** Shared by all controllers. */
  readonly informers: Informers;
  readonly clock: Clock;
  /** A random number from 0 to 1. */
  readonly random: () => number;
  readonly log: Log;
  /** Returns the metrics for the queue of the controller with this name. */
  readonly meterOf?: ((name: string) => QueueMeter) | undefined;
  /** Aborts when this node no longer leads. */
  readonly signal: AbortSignal;
}
