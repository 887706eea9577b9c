/**
 * Removes the enrolment secret or token from the configuration of a machine that has become a member. The
 * secret is removed from the saved copies of the configuration, and from the file on the boot partition. It
 * cannot be removed from the configuration that was built into the image, or from the data that a cloud or
 * hypervisor gives to the machine.
 */
import path from 'node:path';
import { overwriteFile, wipeFile, writeFileDurably } from '../base/files/durable.ts';
import {
  closeSync,
  existsSync,
  linkSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
} from '../base/host/files.ts';
import type { Log } from '../base/logging/log.ts';
import type { LoadedConfig } from '../config/load.ts';
import { memberFile, siteKeyFile } from '../config/member-file.ts';
import { withoutSecrets } from '../config/without-secrets.ts';

type Home = Pick<LoadedConfig, 'home' | 'keptFiles'>;

/**
 * Removes the secrets from all files. Does nothing on a machine that is not a member.
 * @param bootPartition the file on the boot partition; null if none is used
 */
export function forgetSecrets(
  loaded: Home & Pick<LoadedConfig, 'config'>,
  bootPartition: string | null,
  log: Log,
): void {
  if (!existsSync(memberFile(loaded.home)) || !keepSiteKey(loaded, log)) return;
  forgetKeptSecrets(loaded, log);
  // The file `forget-secret` is created if the boot partition is read-only. `trivet-forget.path` then starts
  // a service that removes the secret there.
  const request = path.join(loaded.home, 'forget-secret');
  if (bootPartition !== null) forgetOnBootPartition(bootPartition, request, log);
}

/** Returns false if the site key must stay in the configuration until the next start. */
function keepSiteKey({ config }: Pick<LoadedConfig, 'config'>, log: Log): boolean {
  try {
    if (config.cluster?.siteKey) writeFileDurably(siteKeyFile(config.dataDirectory), config.cluster.siteKey);
    return true;
  } catch (error) {
    log.warn(
      `The secrets stay in the configuration, because the site key cannot be saved: ${(error as Error).message}`,
    );
    return false;
  }
}

/**
 * Removes a member's secret from the saved copies, but not from the boot partition. Call this before the
 * copies are written again, because replacing a file would leave its old bytes on the disk.
 */
export function forgetKeptSecrets({ home, keptFiles }: Home, log: Log): void {
  if (!existsSync(memberFile(home))) return;
  for (const file of keptFiles) {
    try {
      forgetInCopy(file);
    } catch (error) {
      log.warn(`The enrolment secret could not be taken out of ${file}: ${(error as Error).message}`);
    }
  }
}

/**
 * Replaces the file with one without secrets, and then wipes the old file. A power cut at any moment leaves a
 * complete file. If the old file is left behind as well, the next call wipes it. If the secrets cannot be
 * removed from the text, the whole file is wiped instead, and a power cut may leave zeros in it.
 */
function forgetInCopy(file: string): void {
  const old = `${file}.old`;
  if (existsSync(old)) {
    // After a power cut, `old` may still be a hard link to `file`. Then remove only the link.
    if (existsSync(file) && statSync(old).ino === statSync(file).ino) rmSync(old);
    else wipeFile(old);
  }
  if (!existsSync(file)) return;
  const withdrawal = withoutSecrets(readFileSync(file));
  if (withdrawal.kind === 'unable') wipeFile(file);
  if (withdrawal.kind !== 'taken') return;
  linkSync(file, old);
  writeFileDurably(file, withdrawal.bytes);
  wipeFile(old);
}

function forgetOnBootPartition(file: string, request: string, log: Log): void {
  try {
    const outcome = forgetIn(file);
    if (outcome === 'taken') log.info({ file }, 'the enrolment secret was taken out of this file');
    if (outcome === 'unable') log.warn(unableMessage(file));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'EROFS') closeSync(openSync(request, 'w', 0o600));
    else log.warn(`The enrolment secret could not be taken out of ${file}: ${message}`);
  }
}

/** The message for a file whose syntax is too unusual to be edited automatically. */
export function unableMessage(file: string): string {
  return `The enrolment secret cannot be taken out of ${file} automatically, because of the way it is written there. This machine does not need the secret any more: to remove it, edit the file on another computer.`;
}

/**
 * Removes the secret and the token from a configuration file. They are overwritten in place, so that no copy
 * stays on the disk. An interruption may leave an invalid file. Then the next start uses the text that was
 * saved from this file.
 *
 * Returns 'nothing' if there is no file or no secret in it, and 'unable' if a person must remove the secret.
 * Throws if reading or writing fails.
 */
export function forgetIn(file: string): 'nothing' | 'taken' | 'unable' {
  if (!existsSync(file)) return 'nothing';
  const withdrawal = withoutSecrets(readFileSync(file));
  if (withdrawal.kind === 'taken') overwriteFile(file, withdrawal.bytes);
  return withdrawal.kind;
}
