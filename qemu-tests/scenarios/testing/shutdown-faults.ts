/** Reads the console of a machine that has shut down. */

const faults = [
  /could not be unmounted/,
  /Timed out/,
  /Failed unmounting/,
  /I\/O error/,
  // systemd names file systems and loop devices first. One DM device always remains: the read-only root.
  /Unable to finalize remaining (?!DM devices)/,
  /blocked for more than/,
];

/** Returns the lines which show that a file system was not unmounted cleanly. */
export function shutdownFaults(lines: readonly string[]): readonly string[] {
  return lines.filter((line) => faults.some((fault) => fault.test(line)));
}
