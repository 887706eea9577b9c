/**
 * Tells the owner of a claim that it waits for a driver's sidecar.
 * (pkg/controller/volume/persistentvolume, expand)
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { eventRecorder } from '../../client/machinery/record-events.ts';
import { resources } from '../../client/object-ref.ts';
import { awaitedProvisionerOf, driverOf } from '../volumes/external-volumes.ts';
import { bytesOf, claimSpecOf } from '../volumes/find-volume.ts';

export function runClaimEvents({ informers, clientOf, clock, log }: ControllerContext): void {
  const client = clientOf('persistent-volume-binder');
  const tell = eventRecorder({ client, component: 'persistentvolume-controller', clock, log });
  const volumes = informers.of(resources.persistentVolumes);
  informers.of(resources.persistentVolumeClaims).listen(({ old, next }) => {
    if (next === null) return;
    const provisioner = awaitedProvisionerOf(next);
    if (provisioner !== '' && provisioner !== awaitedProvisionerOf(old)) {
      const message = `Waiting for the external provisioner '${provisioner}' to create a volume. If this lasts, check that its pod runs.`;
      void tell(next, { type: 'Normal', reason: 'ExternalProvisioning', message });
    }
    const driver = driverOf(volumes.lister.byKey(next.spec?.volumeName ?? ''));
    if (driver !== '' && old !== null && requestOf(next) > requestOf(old)) {
      const message = `Waiting for the resizer of the driver ${driver} to expand the volume.`;
      void tell(next, { type: 'Normal', reason: 'ExternalExpanding', message });
    }
  });
}

function requestOf(claim: ApiObject): number {
  return bytesOf(claimSpecOf(claim).resources?.requests?.storage);
}
