/** Plans the unit with which a machine tests itself after an installation over the network. Pure. */
import { lineTestName } from '../../../runtime/machine/installer/factory-protocol.ts';
import { type OptionalParts, wantedBy } from './optional-parts.ts';

const units = '/usr/lib/systemd/system';
const marker = `/efi/${lineTestName}`;

/** It remounts the boot partition for all processes, so it must not have a mount namespace of its own. */
const service = `[Unit]
Description=Test for the factory
Wants=efi.mount
After=efi.mount var.mount network.target trivet-emulation.service
ConditionPathExists=${marker}
SuccessAction=poweroff

[Service]
Type=exec
EnvironmentFile=-/run/trivet-emulation.env
ExecStart=/usr/bin/trivet disks test
StandardOutput=journal+console
StandardError=journal+console
NoNewPrivileges=yes
CapabilityBoundingSet=CAP_SYS_ADMIN CAP_DAC_OVERRIDE
UMask=0077
`;

export const lineTestParts: OptionalParts = {
  settings: [
    { path: `${units}/trivet-line-test.service`, content: service },
    // The status would cover the test's result on the screen.
    ...['trivet', 'trivet-console'].map((name) => ({
      path: `${units}/${name}.service.d/line-test.conf`,
      content: `[Unit]\nAfter=efi.mount\nConditionPathExists=!${marker}\n`,
    })),
  ],
  links: [wantedBy('multi-user.target', 'trivet-line-test.service')],
};
