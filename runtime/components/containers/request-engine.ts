/** Asks systemd for containerd, whose start takes as long as loading the agent's code. */
import path from 'node:path';
import { existsSync, mkdirSync, writeFileSync } from '../../base/host/files.ts';
import { memberFile } from '../../config/member-file.ts';
import type { Config } from '../../config/schema.ts';
import { hasFurtherDisks } from '../../machine/disks/request-disks.ts';
import { installPaths } from '../../machine/install/paths.ts';
import { whyNoContainers } from './why-no-containers.ts';

/**
 * Requests a member's engine before the component starts, if its unit has to wait for nothing. Further disks
 * and a Linux host's rules against forwarding must come first, and a blank machine may still get disks.
 * @throws the file system's error
 */
export function requestEngineEarly(config: Config): void {
  if (!existsSync(memberFile(config.dataDirectory)) || whyNoContainers(config) !== null) return;
  if (hasFurtherDisks(config.node) || existsSync(installPaths.record)) return;
  mkdirSync(path.dirname(config.containers.request), { recursive: true });
  writeFileSync(config.containers.request, '');
}
