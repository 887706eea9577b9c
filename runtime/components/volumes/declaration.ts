/** Declares the component that lists and erases volumes and disks. */
import type { Declaration } from '../declaration.ts';

export const volumes = {
  name: 'volumes',
  hasMethods: true,
  problems: {
    VolumeHeld: {
      severity: 'critical',
      followsOffline: true,
      delaySeconds: 120,
      help: 'A lost machine may still write to a CSI volume. Bring it back, or switch it off and add the taint that the message names.',
    },
    AttachmentStuck: {
      followsOffline: true,
      delaySeconds: 180,
      help: "A CSI driver does not attach or detach a volume. Read the error in the VolumeAttachment, and check the driver's pods.",
    },
    VolumeNotProvisioned: {
      followsOffline: true,
      delaySeconds: 300,
      help: "A provisioner has made no volume for a PVC. Read the PVC's events, and check the driver's pods.",
    },
    VolumeFilling: {
      staff: 'The storage of the application is nearly full. Call your support.',
      help: 'A PVC is 85% full. Delete files, or [enlarge it](volumes.md#sizes).',
    },
    UnclaimedData: {
      command: 'trivet volumes',
      help: 'A node has data that no PVC uses. [Bring it back or erase it](volumes.md#the-trash).',
    },
    VolumesReleased: {
      severity: 'info',
      command: 'trivet volumes',
      help: 'A revert, a rollback or a deleted PVC has left data on the disks. [Bring it back or erase it](volumes.md#the-trash).',
    },
  },
} as const satisfies Declaration;
