/** Gives a virtual machine settings for its agent, so that the image itself stays as it is. Pure. */

/**
 * With the default timing, emulated machines on a slow computer do little else than handle heartbeats, and
 * keep losing their leader. All machines of a cluster need the same timing.
 */
export const emulatedTiming = 'datastore: { heartbeatMilliseconds: 1000, electionMilliseconds: 5000 }';

/** Returns the firmware strings for the systemd credential `trivet.config`, with these lines of YAML. */
export function configCredential(...lines: readonly string[]): readonly string[] {
  if (lines.length === 0) return [];
  return [`io.systemd.credential.binary:trivet.config=${btoa(`${lines.join('\n')}\n`)}`];
}
