/** Takes the place of the units that restart a machine, or switch it off, when its agent asks for that. */
import { existsSync, writeFileSync } from 'node:fs';
import type { PrivateHost } from '../../../runtime/base/private-host/private-host.ts';
import { devicePaths } from '../../../runtime/machine/updates/device.ts';

export type PowerAction = 'reboot' | 'shutdown' | 'watchdog';

const lookMilliseconds = 250;

/** Calls `onRequest` for as long as a request exists, until the result is disposed. */
export function watchPowerRequests(host: PrivateHost, onRequest: (action: PowerAction) => void): Disposable {
  const { powerRequests, factoryReset } = devicePaths;
  const has = (file: string): boolean => existsSync(inside(host, file));
  return setInterval(() => {
    if (has(powerRequests.shutdown)) onRequest('shutdown');
    else if (has(powerRequests.reboot) || has(factoryReset)) onRequest('reboot');
  }, lookMilliseconds).unref();
}

/** Makes `systemctl.sh` tell the agent that the whole machine is stopping. */
export function announceStop(host: PrivateHost): void {
  try {
    writeFileSync(inside(host, '/run/trivet/stopping'), '');
  } catch {
    // The node has crashed, so no program is left to ask.
  }
}

/** Returns the path under which this process sees a file of the node. */
export function inside({ pid }: PrivateHost, file: string): string {
  return `/proc/${pid}/root${file}`;
}
