/** Network and mount namespaces without a way out, in which Debian's own programs are on the PATH. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { checkout } from '../../../../image/base/checkout.ts';
import { Namespaces } from '../../../../image/builder/native/testing/namespaces.ts';
import { debianTree } from '../../../../image/builder/packages/testing/debian-tree.ts';
import { hostArchitecture, loaderCommand } from '../../../../image/builder/tools/tools.ts';
import { waitUntil } from '../../../../image/local/qemu/lab/wait.ts';

export const rootFiles = path.join(checkout, 'image/builder/root/files');
const packages = ['systemd', 'iproute2', 'nftables', 'conntrack', 'busybox', 'modemmanager'];
const programs = `lib/systemd/systemd-networkd bin/ip sbin/nft sbin/conntrack bin/busybox bin/dbus-daemon
  bin/dbus-send bin/mmcli sbin/ModemManager`.split(/\s+/);

export async function openDebianMachine(t: Test) {
  const tree = await debianTree(hostArchitecture.debian, packages);
  const directory = t.testdir();
  const addProgram = (name: string, command: string): void =>
    writeFileSync(path.join(directory, path.basename(name)), `#!/bin/sh\nexec ${command} "$@"\n`, {
      mode: 0o755,
    });
  for (const name of programs) addProgram(name, `${loaderCommand(tree).join(' ')} ${tree}/usr/${name}`);
  addProgram('systemctl', 'true');
  addProgram('node', process.execPath);
  const bus = 'unix:path=/run/trivet-modem/bus';
  const environment = {
    PATH: `${directory}:${process.env.PATH}`,
    DBUS_SESSION_BUS_ADDRESS: bus,
    DBUS_SYSTEM_BUS_ADDRESS: bus,
  };
  const namespaces = await Namespaces.create();
  t.teardown(() => namespaces[Symbol.asyncDispose]());
  let log = '';
  const run = async (command: readonly string[], input = ''): Promise<string> => {
    const { status, stdout, stderr } = await namespaces.run(command, { environment, input });
    if (status !== 0) throw new Error(stderr);
    return stdout.trim();
  };
  const sh = (script: string, input = '') => run(['sh', '-ec', script], input);
  // With a read-only /sys, systemd's programs do not wait for udev.
  await sh(`mount -t sysfs -o ro sysfs /sys; mount --bind ${rootFiles}/etc/passwd /etc/passwd`);
  return {
    tree,
    directory,
    run,
    sh,
    log: () => log,
    write: (file: string, text: string) => sh(`mkdir -p ${path.dirname(file)}; cat >${file}`, text),
    start(command: string) {
      const child = namespaces.start(['sh', '-c', `exec ${command} 2>&1`], environment);
      child.stdout?.on('data', (bytes) => (log += bytes));
      t.teardown(() => void child.kill('SIGKILL'));
      return child;
    },
    until(read: () => Promise<string> | string, pattern: RegExp): Promise<string> {
      let text = '';
      return waitUntil(
        { what: `a text matches ${pattern}`, limitSeconds: 60, report: () => `${text}\n${log}` },
        async () => {
          text = await Promise.resolve(read()).catch(String);
          return pattern.test(text) ? text : null;
        },
      );
    },
  };
}
