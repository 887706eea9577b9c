/** Decides whether certificates may rely on the cluster's time of day. */

import { existsSync } from '../../base/host/files.ts';
import { dateNow } from '../../base/host/time.ts';
import { correctionOf } from '../../cluster/agreed-time.ts';

/** systemd-timesyncd creates this file when a time server has answered. */
const synchronizedFile = '/run/systemd/timesync/synchronized';

/** A time server sets only this machine's clock. The members' agreed time follows later, if at all. */
export function isClockSet(agreedMilliseconds: number, file = synchronizedFile): boolean {
  return existsSync(file) && correctionOf(agreedMilliseconds, dateNow()) === 0;
}
