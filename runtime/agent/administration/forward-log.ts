/** Starts sending the machine's log to the server in `node.syslog`. */
import path from 'node:path';
import type { LoadedConfig } from '../../config/load.ts';
import { hasDeviceJournal } from './device-log.ts';

/** Returns a function that lists the warnings for `status`. */
export async function forwardLog(
  { config }: LoadedConfig,
  signal: AbortSignal,
): Promise<() => readonly string[]> {
  const settings = config.node.syslog;
  if (settings === undefined) return () => [];
  if (!hasDeviceJournal())
    return () => ['node.syslog has no effect: it needs an image of Trivet, or "trivet install".'];
  const { SyslogForwarder } = await import('../../machine/journal/syslog-forwarder.ts');
  const cursorFile = path.join(path.dirname(config.admin.socket), 'syslog-cursor');
  const forwarder = new SyslogForwarder({ settings, cursorFile });
  void forwarder.run(signal);
  return () => forwarder.warnings();
}
