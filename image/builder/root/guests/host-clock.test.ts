import t from 'tap';
import { runScript } from '../testing/script-machine.ts';

for (const [hours, expected] of [
  [1000, /the clock follows/],
  [-14, /the clock follows/],
  [-25, /^[^\n]*is not used[^\n]*\n$/],
] as const) {
  t.test(`the clock of the hypervisor differs by ${hours} hours`, async (t) => {
    const seconds = Math.floor(Date.now() / 1000) + hours * 3600;
    const output = runScript('guests/shared/files/usr/lib/trivet/follow-host-clock', t.testdir(), {
      'sys/class/ptp/ptp0/clock_name': 'KVM virtual PTP',
      'run/trivet-host-clock/.keep': '',
      'usr/sbin/phc_ctl': `#!/bin/sh\necho 'phc_ctl[61.446]: clock time is ${seconds}.419809200 or Wed'`,
      'usr/sbin/phc2sys': '#!/bin/sh',
    });
    t.match(output, expected);
  });
}
