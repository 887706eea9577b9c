/**
 * Decides whether a SIM may get the PIN. Three wrong tries lock it, and nobody is there to enter a PUK. Pure.
 */
import * as z from 'zod';
import { defineRecord } from '../../base/records/record.ts';

/** A try that is not known to have succeeded. It is saved before the PIN is sent. */
const attemptSchema = z.object({ bootId: z.string(), digest: z.string() });
export type PinAttempt = Readonly<z.infer<typeof attemptSchema>>;

export const pinAttemptsRecord = defineRecord({
  title: 'the tries of the SIM’s PIN',
  place: { file: '/var/lib/trivet-uplink/pin-attempts.json' },
  version: 1,
  schema: z.array(attemptSchema).readonly(),
  empty: [],
  whenDamaged: { advice: 'No PIN is sent. Check the PIN, and then delete the file.' },
});

/**
 * Returns why the PIN must not be sent, or null.
 * @param triesLeft the SIM's own counter; null if the modem does not tell it
 */
export function refusePin(
  next: PinAttempt,
  earlier: readonly PinAttempt[],
  triesLeft: number | null,
): string | null {
  if (earlier.length >= 2 || (triesLeft !== null && triesLeft < 2))
    return 'Another wrong PIN could lock the SIM, so none is tried. Put the SIM into a phone, and switch its PIN off.';
  const same = earlier.find(({ digest }) => digest === next.digest);
  // A full counter shows that a power cut has interrupted the try. Within one boot, it may be out of date.
  if (same === undefined || (same.bootId !== next.bootId && (triesLeft ?? 0) >= 3)) return null;
  return 'The SIM has not accepted the PIN, which is not tried again. Correct network.secondUplink.modem.pin in machine.yaml, and restart the machine.';
}
