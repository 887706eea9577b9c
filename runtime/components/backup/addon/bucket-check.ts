/**
 * Tries the bucket when its address, key, region or CA changes. Otherwise, a mistake would show only at the
 * next backup.
 */
import { isDeepStrictEqual } from 'node:util';
import { backoff } from '../../../base/backoff.ts';
import { timeoutSignal } from '../../../base/host/time.ts';
import { messageOf } from '../../../base/message-of.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { exitCodes, ResticError } from '../restic/output.ts';
import { runRestic } from '../restic/run-restic.ts';
import { openSession } from '../restic/session.ts';
import type { BackupContext } from '../site.ts';
import { readBucketKey, readRepository, readTarget } from './own-objects.ts';

/** restic itself would repeat some requests for 15 minutes. */
const limitMilliseconds = 120_000;
const retryMilliseconds = { first: 60_000, max: 900_000 };

export class BucketCheck {
  readonly #site: BackupContext;
  #tried: unknown = null;
  #failures = 0;
  #retryAt = Number.POSITIVE_INFINITY;

  constructor(site: BackupContext) {
    this.#site = site;
  }

  /** Resolves with the problem, with '' if the bucket works, or with null if no attempt was due. */
  async runIfDue(): Promise<string | null> {
    const site = this.#site;
    const target = await readTarget(site);
    if (!target.address.startsWith('s3:http')) return null;
    const { credentials } = addonSettings(site.config(), 'backup');
    const inputs = [target, target.fleet ?? (await readBucketKey(site, credentials).catch(messageOf))];
    if (isDeepStrictEqual(inputs, this.#tried) && site.clock.now() < this.#retryAt) return null;
    this.#tried = inputs;
    const problem = await tryBucket(site);
    this.#failures = problem === '' ? 0 : this.#failures + 1;
    this.#retryAt =
      problem === ''
        ? Number.POSITIVE_INFINITY
        : site.clock.now() + backoff(this.#failures - 1, retryMilliseconds);
    return problem;
  }
}

/** Only reads. A missing repository is no fault, because the next backup creates it. */
async function tryBucket(site: BackupContext): Promise<string> {
  const timeout = timeoutSignal(limitMilliseconds);
  try {
    const { repository } = await readRepository(site);
    await using session = await openSession(site, repository, AbortSignal.any([site.signal, timeout]));
    await runRestic(session, ['cat', 'config', '--no-lock']);
    return '';
  } catch (error) {
    if (error instanceof ResticError && error.exitCode === exitCodes.noRepository) return '';
    const reason = timeout.aborted
      ? 'It gives no usable answer: check its address and the network.'
      : messageOf(error);
    const { fleet } = await readTarget(site);
    const advice = fleet ? ' The site’s credential needs the rights of "trivet fleet policies".' : '';
    return `The bucket of the backups cannot be used. ${reason}${advice}`;
  }
}
