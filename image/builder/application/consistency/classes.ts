/**
 * Finds the classes that do not exist, or whose addon is off. `../check-manifests.ts` has the API's own
 * warnings about Ingresses and LoadBalancer Services. Pure.
 */
import { className, controllerName } from '../../../../runtime/components/ingress-api/classes.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import type { AddonName } from '../../../../runtime/config/addons/list.ts';
import { stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { localClass } from '../../../../runtime/kubernetes/controllers/volumes/local-class.ts';
import {
  replicatedClass,
  replicatedProvisioner,
} from '../../../../runtime/kubernetes/controllers/volumes/replicated-class.ts';
import type { Application, Finding } from './application.ts';
import { itemsAt, type Part, partAt, rootOf } from './pod-templates.ts';

export function checkClasses(application: Application): readonly Finding[] {
  return [
    ...checkStorageClasses(application),
    ...application.all('Gateway').flatMap((gateway) => checkGatewayClass(application, gateway)),
    ...application.pods
      .filter(({ runs }) => runs)
      .flatMap(({ manifest, spec }) => {
        const name = stringAt(spec.value, 'priorityClassName');
        const path = [...spec.path, 'priorityClassName'];
        return name.startsWith('system-')
          ? []
          : application.requireObject({ manifest, path, kind: 'PriorityClass', name, namespace: '' });
      }),
  ];
}

function checkStorageClasses(application: Application): readonly Finding[] {
  // A claim can bind to a PersistentVolume whose class has no object.
  const ofVolumes = new Set(
    application.all('PersistentVolume').map(({ object }) => stringAt(object, 'spec', 'storageClassName')),
  );
  return claimsOf(application).flatMap(([manifest, claim]) => {
    const name = stringAt(claim.value, 'spec', 'storageClassName');
    const path = [...claim.path, 'spec', 'storageClassName'];
    const [own] = application.find('StorageClass', '', name);
    const isReplicated = own
      ? stringAt(own.object, 'provisioner') === replicatedProvisioner
      : name === replicatedClass.metadata.name;
    if (
      ofVolumes.has(name) ||
      name === localClass.metadata.name ||
      stringAt(claim.value, 'spec', 'volumeName')
    )
      return [];
    if (isReplicated) return requireAddon(application, 'storage', { manifest, path, name });
    return application
      .requireObject({ manifest, path, kind: 'StorageClass', name, namespace: '' })
      .map((one) => ({ ...one, message: `${one.message} Trivet's own classes are local and replicated.` }));
  });
}

function claimsOf(application: Application): readonly (readonly [ParsedManifest, Part])[] {
  return [
    ...application.all('PersistentVolumeClaim').map((one) => [one, rootOf(one)] as const),
    ...application.pods
      .filter(({ runs }) => runs)
      .flatMap(({ manifest, volumes }) =>
        [
          ...itemsAt(rootOf(manifest), 'spec', 'volumeClaimTemplates'),
          ...volumes.map((volume) => partAt(volume, 'ephemeral', 'volumeClaimTemplate')),
        ].map((claim) => [manifest, claim] as const),
      ),
  ];
}

function checkGatewayClass(application: Application, manifest: ParsedManifest): readonly Finding[] {
  const name = stringAt(manifest.object, 'spec', 'gatewayClassName');
  const [own] = application.find('GatewayClass', '', name);
  const isOfAddon = own
    ? stringAt(own.object, 'spec', 'controllerName') === controllerName
    : name === className;
  return isOfAddon
    ? requireAddon(application, 'ingress', { manifest, path: ['spec', 'gatewayClassName'], name })
    : [];
}

function requireAddon(
  { site }: Application,
  addon: AddonName,
  { name, ...place }: Pick<Finding, 'manifest' | 'path'> & { readonly name: string },
): readonly Finding[] {
  const message = `the class ${name} needs the addon ${addon}, which is off: add it to "addons", or use another class.`;
  return site.isOff(addon) ? [{ ...place, message, isCertain: !site.isPartial }] : [];
}
