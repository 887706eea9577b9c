import { existsSync } from 'node:fs';
import t from 'tap';
import { runScript } from '../testing/script-machine.ts';

const scripts = 'guests/shared/files/usr/lib/trivet';
const killed = { name: 'Error', signal: 'SIGTERM' };

t.test('a freeze that never reaches /var is ended', async (t) => {
  const root = t.testdir();
  // The script never ends by itself, so systemctl or the fifth long sleep ends it.
  const files = {
    'run/trivet-guest-qemu/qga.state.isfrozen': '',
    'usr/bin/busybox': `#!/bin/sh
[ $2 != 5 ] || { echo >>sleeps; [ $(wc -l <sleeps) -lt 5 ] || kill $PPID; }
sleep 0.05`,
    'usr/lib/trivet/thaw': '#!/bin/sh\n: >thawed',
    'usr/bin/systemctl': '#!/bin/sh\nkill $PPID; rm run/trivet-guest-qemu/qga.state.isfrozen',
  };
  t.throws(() => runScript(`${scripts}/limit-freeze`, root, files), killed);
  t.ok(existsSync(`${root}/thawed`));
});

t.test('a volume that hangs does not keep the next one frozen', async (t) => {
  const output = runScript(`${scripts}/thaw`, t.testdir(), {
    'proc/mounts': 'a hanging ext4 rw\nb memory tmpfs rw\nc next ext4 rw',
    'usr/bin/busybox': `#!/bin/sh
[ $3 != hanging ] || timeout 20 sh -c 'until [ -e next ]; do sleep 0.05; done'
echo $3; : >$3`,
  });
  t.equal(output, 'next\nhanging\n');
});
