/** Debian's sshd on a private host without a way out, set up as the manual says. */
import { type ChildProcess, execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { debianFiles } from '../../../../image/builder/packages/testing/debian-programs.ts';
import { runScript, startPrivateHost } from '../../../base/private-host/private-host.ts';
import { until } from '../../../testing/until.ts';

export const relayAddress = '203.0.113.1';

/** The account of the sites has a shell here, so that only the printed configuration can refuse it. */
const accounts = `root:x:0:0::/:/bin/sh
sshd:x:100:100::/run/sshd:/bin/false
trivet-relay:*:101:101::/:/bin/sh
ada:*:102:102::/etc/ada:/bin/sh
`;

/** @param sshdConfig the output of `trivet remote-access sshd-config` */
export async function startRelay(t: Test, sshdConfig: string) {
  const root = await debianFiles('openssh-server', 'busybox-static', 'iproute2');
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-relay-'));
  const host = await startPrivateHost(root, directory);
  t.teardown(() => host.close());
  const inHost = (file: string) => `/proc/${host.pid}/root${file}`;
  const write = (file: string, text: string) => writeFileSync(inHost(file), text, { mode: 0o644 });
  await runScript(
    host,
    `umask 022; mkdir -p /etc/ssh/sshd_config.d /etc/ada/.ssh /run/sshd && cp /usr/share/openssh/sshd_config /etc/ssh && ip address add ${relayAddress}/32 dev lo`,
  );
  write('/etc/passwd', accounts);
  write('/etc/ssh/sshd_config.d/host.conf', 'Port 443\nUsePAM no\n');
  write('/etc/ssh/sshd_config.d/trivet.conf', sshdConfig);
  await runScript(host, 'ssh-keygen -A');
  const hostKey = readFileSync(inHost('/etc/ssh/ssh_host_ed25519_key.pub'), 'utf8');
  const operator = makeOperator(path.join(directory, 'ada'), hostKey);
  write('/etc/ada/.ssh/authorized_keys', operator.publicKey);
  const listening = async () =>
    (await runScript(host, 'ss -Hltn')).split('\n').map((line) => line.split(/\s+/)[3] ?? '');
  let sshd: ChildProcess | undefined;
  const start = async (): Promise<void> => {
    sshd = host.spawn('/usr/sbin/sshd', ['-D', '-E', '/run/sshd.log'], 'ignore');
    await until('sshd listens', async () => (await listening()).includes('0.0.0.0:443'));
  };
  await start();
  return {
    host,
    hostKey,
    listening,
    start,
    /** A search path whose `ssh` logs in as the operator. */
    operatorPath: operator.path,
    prefix: ['nsenter', '--target', String(host.pid), '--net'],
    setKeys: (lines: string) => write('/etc/ssh/trivet-sites', lines),
    log: () => readFileSync(inHost('/run/sshd.log'), 'utf8'),
    /** Ends sshd with all its connections. The host sees only its own processes. */
    stop: async (): Promise<void> => {
      // The processes of the connections are in sessions of their own, so their IDs come from the sockets.
      const ids = new Set((await runScript(host, 'ss -Htanp sport = :443')).match(/(?<=pid=)\d+/g));
      await runScript(host, `kill -KILL ${[...ids].join(' ')} || true`);
      await until('sshd has ended', () => sshd?.exitCode !== null || sshd.signalCode !== null);
    },
  };
}

function makeOperator(directory: string, hostKey: string) {
  const at = (name: string) => path.join(directory, name);
  const ssh = execFileSync('sh', ['-c', 'command -v ssh'], { encoding: 'utf8' }).trim();
  mkdirSync(directory);
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', at('key')]);
  writeFileSync(at('known_hosts'), `[${relayAddress}]:443 ${hostKey}`);
  const options = `-F none -o IdentitiesOnly=yes -o UserKnownHostsFile=${at('known_hosts')}`;
  writeFileSync(at('ssh'), `#!/bin/sh\nexec ${ssh} ${options} -i ${at('key')} "$@"\n`, { mode: 0o755 });
  return { publicKey: readFileSync(at('key.pub'), 'utf8'), path: `${directory}:${process.env.PATH}` };
}
