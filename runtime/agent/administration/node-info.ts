/** Describes a node and its machine (`node.info`). */
import type { NodeInfo } from '../../admin/protocol.ts';
import { os } from '../../base/host/system.ts';
import { monotonicNow } from '../../base/host/time.ts';
import { systemVersion } from '../../base/version.ts';
import { readAvailableMemory } from '../../cluster/members/load.ts';

export function describeNode({ id, name }: { readonly id: string; readonly name: string }): NodeInfo {
  return {
    id,
    name,
    version: systemVersion,
    uptimeSeconds: Math.round(monotonicNow() / 1000),
    bootUptimeSeconds: Math.round(os.uptime()),
    memory: {
      totalBytes: os.totalmem(),
      availableBytes: readAvailableMemory(),
      agentResidentBytes: process.memoryUsage.rss(),
    },
  };
}
