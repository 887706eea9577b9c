/**
 * Sends the logs of the machine and its containers to the server in `node.syslog`, and follows its changes.
 */
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { rm } from '../../base/host/async-files.ts';
import { dateNow } from '../../base/host/time.ts';
import type { Config } from '../../config/schema.ts';
import { followContainers } from '../../machine/journal/follow-containers.ts';
import { SyslogForwarder } from '../../machine/journal/syslog-forwarder.ts';
import { hasDeviceJournal } from './device-log.ts';

export class LogForwarding {
  #settings: Config['node']['syslog'];
  #forwarders: SyslogForwarder[] = [];
  #stop = new AbortController();

  use({
    node: { syslog: settings },
    admin,
    containers,
  }: Pick<Config, 'node' | 'admin' | 'containers'>): void {
    if (isDeepStrictEqual(settings, this.#settings)) return;
    this.close();
    [this.#settings, this.#forwarders, this.#stop] = [settings, [], new AbortController()];
    const cursorFile = path.join(path.dirname(admin.socket), 'syslog-cursor');
    const ofContainers = `${cursorFile}-containers`;
    if (settings && hasDeviceJournal()) this.#forwarders.push(new SyslogForwarder({ settings, cursorFile }));
    if (settings?.containers) {
      const logs = { directory: containers.logs, since: dateNow() };
      const follow = (after: string | null, signal: AbortSignal) => followContainers(logs, after, signal);
      this.#forwarders.push(new SyslogForwarder({ settings, cursorFile: ofContainers, follow }));
    } else {
      // Lines from the time without this setting must not be sent later.
      rm(ofContainers, { force: true }).catch(() => {});
    }
    for (const forwarder of this.#forwarders) void forwarder.run(this.#stop.signal);
  }

  /** Both forwarders have the same server, so one warning is enough. */
  warnings(): readonly string[] {
    if (this.#settings !== undefined && this.#forwarders.length === 0)
      return ['node.syslog has no effect: it needs an image of Trivet, or "trivet install".'];
    return this.#forwarders.flatMap((forwarder) => forwarder.warnings()).slice(0, 1);
  }

  close(): void {
    this.#stop.abort();
  }
}
