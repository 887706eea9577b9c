/** Checks the paths of `hostPath` volumes, and creates missing ones. (pkg/volume/hostpath) */

import { type AskHelper, HelperError } from '../../../base/helper.ts';
import type { HostPathVolumeSource } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ConfigError } from '../container/config-error.ts';
import type { ProvidedVolume } from './volume-context.ts';

export async function provideHostPath(
  { path, type = '' }: HostPathVolumeSource,
  ask: AskHelper,
): Promise<ProvidedVolume> {
  if (type !== '') await checkHostPath({ path, type }, ask);
  return { kind: type === '' ? 'unchecked' : 'path', path, isReadOnly: false };
}

/** A missing path without a type becomes a directory. */
export async function checkHostPath(
  { path, type = '' }: HostPathVolumeSource,
  ask: AskHelper,
): Promise<void> {
  await ask({ operation: 'checkHostPath', path, type }).catch((error: unknown) => {
    if (!(error instanceof HelperError) || error.code !== 'EROFS') throw error;
    throw new ConfigError(
      `${error.message}. Use a path below /var, /opt, /mnt, /srv, /etc/cni, /run or /tmp: the rest of the system is read-only`,
    );
  });
}
