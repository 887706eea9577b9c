/** Applies the setting `time.servers` when the agent starts. */

import { existsSync } from '../base/host/files.ts';
import { messageOf } from '../base/message-of.ts';
import type { OpenConfig } from '../config/layers.ts';
import { requestTimeServers } from '../config/time-servers.ts';

/** @returns warnings for `trivet status`. */
export function applyTimeServers({ time }: OpenConfig): readonly string[] {
  if (time === undefined || time.servers.length === 0) return [];
  if (!existsSync('/usr/lib/systemd/system/trivet-time.path'))
    return ['time.servers has no effect, because this machine runs no Trivet image. Remove the setting.'];
  try {
    requestTimeServers(time.servers);
    return [];
  } catch (error) {
    return [`time.servers could not be applied: ${messageOf(error)}. Restart the machine.`];
  }
}
