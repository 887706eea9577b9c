/** Runs the initrd's loading of drivers in this machine's shell, with files in place of sysfs. */
import { execFileSync } from 'node:child_process';
import t from 'tap';

t.test(
  'the initrd asks once for each alias, also of later devices, and by name only after 5 s',
  async (t) => {
    const script = `. "$0"; count=0
    add() {
      count=$((count + 1))
      mkdir -p "$top/sys/bus/any/devices/$count"
      printf 'DRIVER=none\\nMODALIAS=%s\\n' "$1" >"$top/sys/bus/any/devices/$count/uevent"
      echo $count >"$top/sys/kernel/uevent_seqnum"
    }
    modprobe() { shift 4; echo "$tenths: $*"; [ "$1" != pci:sata ] || add scsi:disk; return 1; }
    load() { echo "$tenths: $1"; }
    add pci:sata; add pci:sata; add pci:usb
    for tenths in 0 1 2 50 51; do
      [ $tenths != 2 ] || add usb:stick
      load_disk_drivers $tenths
    done`;
    const env = { PATH: process.env.PATH, top: t.testdir({ sys: { kernel: {} } }) };
    t.equal(
      execFileSync('sh', ['-c', script, `${import.meta.dirname}/initrd/drivers`], { env, encoding: 'utf8' }),
      '0: pci:sata pci:usb\n0: scsi:disk\n2: usb:stick\n50: /etc/modules.disks\n',
    );
  },
);

for (const [what, identity, step, expected] of [
  ["keeps Intel's watchdog if it counts", 'iTCO_wdt', 1, 'V\n'],
  ["unloads Intel's watchdog if it stands still", 'iTCO_wdt', 0, 'rmmod iTCO_wdt\nV\n'],
  ['leaves other watchdogs alone', 'i6300ESB timer', 0, ''],
] as const)
  t.test(`the initrd ${what}`, async (t) => {
    const script = `. "$0"; ticks=0
    usleep() { ticks=$((ticks + ${step})); echo $((30 - ticks / 12)) >sys/class/watchdog/watchdog0/timeleft; }
    rmmod() { echo rmmod "$@"; }
    top=. && unload_dead_watchdog && cat dev/watchdog0`;
    const watchdog0 = { identity: `${identity}\n`, timeleft: '30\n' };
    const cwd = t.testdir({ dev: { watchdog0: '' }, sys: { class: { watchdog: { watchdog0 } } } });
    t.equal(
      execFileSync('sh', ['-c', script, `${import.meta.dirname}/initrd/drivers`], { cwd, encoding: 'utf8' }),
      expected,
    );
  });
