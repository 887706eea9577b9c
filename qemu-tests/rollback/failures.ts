/**
 * The ways to break a new version, with their titles in the result table. `cell.ts` has the expected results.
 */

/** Replaces one string with another in the initrd's script. */
export interface InitChange {
  readonly kind: 'init';
  readonly replace: string;
  readonly by: string;
  /** Whether the version hangs before systemd starts, so that only the watchdog can restart the machine. */
  readonly hangs?: boolean;
}

/** Flips bits in the new version's root file system. */
export interface RootChange {
  readonly kind: 'root';
}

export interface Failure {
  readonly name: string;
  readonly title: string;
  /** Null for a version without a failure. */
  readonly change: InitChange | RootChange | null;
}

const afterWatchdog = 'start_watchdog\n\n';
const handOver = 'exec switch_root /sysroot /usr/lib/systemd/systemd';

/** Gives the version the shortest time to become healthy that a recipe allows. */
const shortenTrial = `facts=/sysroot/usr/lib/trivet/image.json
while read -r line; do
  case $line in '"seconds": '*) line='"seconds": 20' ;; esac
  printf '%s\\n' "$line"
done <$facts >/sysroot/run/image.json
mount -o bind /sysroot/run/image.json $facts`;

/**
 * Makes the agent's systemd unit run `command` instead of the agent, as if the new version had a broken
 * agent.
 */
function agentRuns(command: string): InitChange {
  const directory = '/run/systemd/system/trivet.service.d';
  // When the script reaches `handOver`, /run has already been moved into the new root.
  const lines = `[Service]\\nExecStart=\\nExecStart=${command}\\n`;
  return {
    kind: 'init',
    replace: handOver,
    by: `mkdir -p /sysroot${directory}\nprintf '${lines}' >/sysroot${directory}/broken.conf\n${shortenTrial}\n${handOver}`,
  };
}

export const failures: readonly Failure[] = [
  { name: 'good', title: 'no failure: the new version is kept', change: null },
  {
    name: 'panic',
    title: 'kernel panic',
    change: {
      kind: 'init',
      replace: afterWatchdog,
      by: `${afterWatchdog}echo c >/proc/sysrq-trigger\n`,
    },
  },
  {
    name: 'initrd-hangs',
    title: 'initrd hangs',
    change: {
      kind: 'init',
      replace: afterWatchdog,
      by: `${afterWatchdog}while :; do usleep 1000000; done\n`,
      hangs: true,
    },
  },
  { name: 'root-corrupted', title: 'root corrupted', change: { kind: 'root' } },
  {
    name: 'init-missing',
    title: 'init missing',
    change: { kind: 'init', replace: handOver, by: 'exec switch_root /sysroot /usr/lib/systemd/missing' },
  },
  {
    name: 'silent-hang',
    title: 'hang without output',
    change: {
      kind: 'init',
      replace: handOver,
      by: 'exec switch_root /sysroot /usr/bin/busybox sleep 1000000',
      hangs: true,
    },
  },
  {
    name: 'agent-unhealthy',
    title: 'agent never healthy',
    change: agentRuns('/usr/bin/busybox sleep 1000000'),
  },
  { name: 'agent-crashes', title: 'agent crashes', change: agentRuns('/usr/bin/busybox false') },
];

/** External failures that affect a working version during its installation or trial boot. */
export const installFailures = [
  { name: 'esp-full', title: 'boot partition full' },
  { name: 'power-cut', title: 'power cut during the installation' },
  { name: 'power-cut-trying', title: 'power cut during the trial boot' },
] as const;

export const failureNames: readonly string[] = [...failures, ...installFailures].map(({ name }) => name);
