/** Finds the host paths that Trivet's images lack, and cannot create (docs/nodes.md). Pure. */
import { posix } from 'node:path';
import { stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import type { Application, Finding, Site } from './application.ts';
import { partAt, rootOf } from './pod-templates.ts';

const writable = ['/var', '/opt', '/mnt', '/srv', '/etc/cni', '/run', '/tmp', '/dev', '/sys', '/proc'];
/** The content of these depends on the packages of the image. */
const ofSystem = ['/etc', '/usr', '/lib', '/lib64', '/bin', '/sbin', '/boot', '/efi'];
/** Charts ask to create these, but images have them. */
const present = [
  '/lib/modules',
  '/usr/lib/modules',
  '/etc/ssl',
  '/etc/os-release',
  '/etc/machine-id',
  '/etc/localtime',
];
const advice = 'use a PVC, or a path below /var, /opt, /mnt or /srv.';

export function checkHostPaths(application: Application): readonly Finding[] {
  const sources = [
    ...application.pods
      .filter(({ runs }) => runs)
      .flatMap(({ manifest, volumes }) => volumes.map((one) => ({ manifest, ...partAt(one, 'hostPath') }))),
    ...application
      .all('PersistentVolume')
      .flatMap((manifest) =>
        ['hostPath', 'local'].map((field) => ({ manifest, ...partAt(rootOf(manifest), 'spec', field) })),
      ),
  ];
  return sources.flatMap(({ manifest, value, path }) => {
    const fault = explainPath(stringAt(value, 'path'), stringAt(value, 'type'), application.site);
    return fault === null ? [] : { manifest, path: [...path, 'path'], ...fault };
  });
}

function explainPath(
  written: string,
  type: string,
  { files, hasPackages }: Site,
): Pick<Finding, 'message' | 'isCertain'> | null {
  const path = posix.normalize(written).replace(/\/$/, '');
  if (!path.startsWith('/')) return null;
  if (/^(\/var)?\/run\/(docker|balena(-engine)?)\.sock$/.test(path))
    return {
      message: `Trivet's images have no ${path}, because they run containerd: use the Kubernetes API instead.`,
      isCertain: false,
    };
  const isBelow = (directory: string): boolean => `${path}/`.startsWith(`${directory}/`);
  const isOfRecipe = files?.some((file) => isBelow(file) || file.startsWith(`${path}/`));
  if (isOfRecipe || [...writable, ...present].some(isBelow) || ofSystem.includes(path)) return null;
  if (ofSystem.some(isBelow))
    return type.endsWith('OrCreate')
      ? {
          message: `the host path ${path} is read-only on Trivet's images, so it cannot be created: ${advice}`,
          isCertain: false,
        }
      : null;
  // Monitors mount these empty directories to read them.
  const mayExist = ['/home', '/root', '/media'].includes(path);
  return {
    message: `the host path ${path} is ${mayExist ? 'empty' : 'absent'} on Trivet's images, and their root is read-only: ${advice}`,
    isCertain: files !== undefined && !hasPackages && !mayExist,
  };
}
