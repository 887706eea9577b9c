/** The commands that need Linux, and what users of other systems do instead. Pure. */

const build = 'Run it in a Linux container or virtual machine, in WSL 2, or in CI';
const virtualMachine = 'Run it in a Linux virtual machine';
const member = 'Run it on the Linux machine itself';

/** The key is a command, or a command with its operation. */
const remedies = new Map([
  ['up', virtualMachine],
  ['down', virtualMachine],
  ['machines', virtualMachine],
  ['boot', `${virtualMachine}, or import the image into your own hypervisor`],
  ['flash', 'Write the .raw.zst file with Raspberry Pi Imager, or the .raw file with balenaEtcher'],
  ...[
    'build',
    'binary',
    'recipe check',
    'recipe render',
    'inspect',
    'verify',
    'prepare-installer',
    'licenses',
  ].map((name) => [name, build] as const),
  ...['install', 'uninstall', 'agent', 'disks', 'console'].map((name) => [name, member] as const),
]);

/** Returns why this command line cannot work on the platform; null if it can. */
export function refusalOn(platform: NodeJS.Platform, words: readonly string[]): string | null {
  if (platform === 'linux' || words.includes('--help') || words.includes('-h')) return null;
  const [command = '', operation] = words.filter((word) => !word.startsWith('-'));
  const name = [command, `${command} ${operation}`].find((one) => remedies.has(one));
  if (name === undefined) return null;
  return `"trivet ${name}" needs Linux. ${remedies.get(name)}. See docs/macos-and-windows.md in Trivet’s manual.`;
}
