/** The units that update a machine which was installed from a package. Pure. */
import { packageRestartRequest } from '../../updates/device.ts';
import { hostUnit, type OwnUnit } from '../own-units.ts';
import { installPaths } from '../paths.ts';
import { libraryNames, versionNames } from './layout.ts';

const slotUnit = 'trivet-slot.service';
export const healthUnit = 'trivet-health.service';

const slotService = (later: readonly string[]): string => `[Unit]
Description=Choice of Trivet's version
Before=${later.join(' ')}
RequiresMountsFor=${installPaths.library} ${installPaths.data}
StartLimitIntervalSec=0

[Service]
Type=oneshot
# After SELinux has relabelled the disk, systemd can start the program only through another one.
ExecStart=/usr/bin/env ${installPaths.library}/${libraryNames.loader}/${versionNames.program} update start
`;

const restartPath = `[Unit]
Description=Restart of Trivet for an update

[Path]
PathExists=${packageRestartRequest}
Unit=${slotUnit}
`;

const sandbox = `ProtectSystem=strict
ReadWritePaths=${installPaths.library}/${libraryNames.slots} ${installPaths.runtime}
RuntimeDirectory=trivet
RuntimeDirectoryPreserve=yes
ProtectHome=yes
NoNewPrivileges=yes
CapabilityBoundingSet=
RestrictAddressFamilies=AF_UNIX
SystemCallErrorNumber=EPERM
SystemCallFilter=@system-service
UMask=0077
`;

const healthService = `[Unit]
Description=Trial of a new version of Trivet
After=${slotUnit}
OnFailure=${slotUnit}
StartLimitIntervalSec=0

[Service]
Type=oneshot
ExecStart=${installPaths.program} update confirm
TimeoutStartSec=4500
SuccessExitStatus=SIGTERM
${sandbox}`;

const updateSocket = `[Unit]
Description=Socket for updates of Trivet

[Socket]
ListenStream=${installPaths.runtime}/update.sock
SocketMode=0600
Accept=yes
MaxConnections=1
`;

const updateService = `[Unit]
Description=Update of Trivet
After=${slotUnit} ${healthUnit}
CollectMode=inactive-or-failed

[Service]
Type=oneshot
ExecStart=${installPaths.program} update receive
StandardInput=socket
StandardOutput=journal
Environment="NODE_OPTIONS=--max-semi-space-size=1 --v8-pool-size=1 --expose-gc" MALLOC_MMAP_THRESHOLD_=262144
Nice=19
IOSchedulingClass=idle
${sandbox}`;

/** @param others the other units of the installation, whose services must wait for the choice of a version */
export function packageUnits(others: readonly OwnUnit[] = []): readonly OwnUnit[] {
  const services = others.map(({ name }) => name).filter((name) => name.endsWith('.service'));
  return [
    { ...hostUnit(slotUnit, slotService(services)), isTask: true },
    hostUnit('trivet-restart.path', restartPath),
    { ...hostUnit(healthUnit, healthService, null), isTask: true },
    hostUnit('trivet-update.socket', updateSocket, 'sockets.target'),
    { ...hostUnit('trivet-update@.service', updateService, null), isTask: true },
  ];
}
