/** Runs Debian's Avahi in another network namespace, without D-Bus. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import type { Test } from 'tap';
import { debianPrograms } from '../../../../image/builder/packages/testing/debian-programs.ts';
import type { PrivateHost } from '../../../base/private-host/private-host.ts';

export async function avahiProgram(): Promise<string[]> {
  return (await debianPrograms('avahi-daemon'))('usr/sbin/avahi-daemon');
}

/**
 * Returns a function that resolves a name as `libnss-mdns` does.
 * @param hostName Avahi answers for this name in `.local`. Default: it announces nothing.
 */
export async function startAvahi(
  t: Test,
  host: Pick<PrivateHost, 'spawnInNetwork'>,
  hostName?: string,
): Promise<(name: string) => Promise<string | undefined>> {
  const program = await avahiProgram();
  const naming = hostName === undefined ? '[publish]\ndisable-publishing=yes' : `host-name=${hostName}`;
  const directory = mkdtempSync(path.join(tmpdir(), 'avahi-'));
  const files = {
    passwd: 'avahi:x:0:0::/:/bin/false\n',
    group: 'avahi:x:0:\n',
    config: `[server]\nenable-dbus=no\nuse-ipv6=no\n${naming}\n`,
  };
  for (const [name, content] of Object.entries(files)) writeFileSync(path.join(directory, name), content);
  // Avahi needs a user of its own and a fixed path, so it gets private mounts.
  const script =
    'mount --bind "$0" /run && mount --bind "$0" /etc && exec "$@" --no-drop-root --no-chroot --no-rlimits -f /etc/config';
  const daemon = host.spawnInNetwork(
    'unshare',
    ['--mount', 'sh', '-c', script, directory, ...program],
    'ignore',
  );
  t.teardown(() => {
    daemon.kill('SIGKILL');
    rmSync(directory, { recursive: true });
  });
  return async (name) => {
    const socket = connect(path.join(directory, 'avahi-daemon/socket'));
    socket.write(`RESOLVE-HOSTNAME-IPV4 ${name}\n`);
    return /^\+ .* (\S+)$/m.exec(await text(socket))?.[1];
  };
}
