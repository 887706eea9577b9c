/** The needs of the addon `remote-access` on a machine. */
import type { AddonNeeds } from '../../config/addons/needs.ts';

export const needs = {
  memory: { mebibytes: 4, remark: 'while it is open' },
  programs: { 'openssh-client': ['usr/bin/ssh'] },
  units: [
    { name: 'trivet-remote-access.path', wantedBy: 'multi-user.target', install: {} },
    // It runs the distribution's ssh.
    {
      name: 'trivet-remote-access.service',
      wantedBy: null,
      install: { changes: [['/usr/bin/busybox rm', '/bin/rm']] },
    },
  ],
  localCommand:
    'at=/run/trivet/remote-access; umask 077; while :; do until [ -e $at/start ]; do sleep 1; done; rm $at/start; /usr/bin/setpriv --bounding-set=-all --no-new-privs /usr/bin/ssh -F $at/config -i $at/key -o UserKnownHostsFile=$at/known_hosts relay 2>>$at/log; done',
} as const satisfies AddonNeeds;
