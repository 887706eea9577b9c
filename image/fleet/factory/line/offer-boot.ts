/**
 * Runs Debian's dnsmasq as a DHCP proxy. It hands out no addresses, and only tells firmware where iPXE is.
 * iPXE then asks again, and gets its first script.
 */
import { spawn } from 'node:child_process';
import { chmodSync, copyFileSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { BuildError } from '../../../base/build-error.ts';
import { loaderCommand, type Tools } from '../../../builder/tools/tools.ts';
import { type LineAddress, startScript } from './serve-line.ts';

export const bootPackages = ['dnsmasq-base', 'ipxe'];

/** iPXE for each kind of firmware. These builds use the firmware's own driver for the card. */
const loaders = { x86PC: 'undionly.kpxe', 'X86-64_EFI': 'snponly.efi', BC_EFI: 'snponly.efi' };
const scriptName = 'start.ipxe';
/** Ends dnsmasq when this process ends in any way, because that closes the shell's input. */
const untilInputEnds = 'exec 3<&0; (read -r _ <&3; kill $$) >/dev/null 2>&1 & exec "$@" 3<&-';

export interface BootOffer extends Disposable {
  /** Rejects with `BuildError` if dnsmasq ends by itself. */
  readonly failed: Promise<never>;
}

/** Resolves when dnsmasq listens. Rejects with `BuildError`. */
export async function offerBoot(tools: Tools, card: string, at: LineAddress): Promise<BootOffer> {
  using cleanUp = new DisposableStack();
  // dnsmasq gives up root, and this folder has no secret.
  const root = cleanUp.use(mkdtempDisposableSync(path.join(tmpdir(), 'trivet-tftp-'))).path;
  for (const name of new Set(Object.values(loaders)))
    copyFileSync(path.join(tools.tree, 'usr/lib/ipxe', name), path.join(root, name));
  writeFileSync(path.join(root, scriptName), startScript(at));
  for (const name of ['', scriptName, ...Object.values(loaders)]) chmodSync(path.join(root, name), 0o755);
  const program = [...loaderCommand(tools.tree), path.join(tools.tree, 'usr/sbin/dnsmasq')];
  const child = spawn('sh', ['-c', untilInputEnds, 'sh', ...program, ...settingsOf(card, at, root)], {
    stdio: ['pipe', 'ignore', 'pipe'],
    // Ctrl-C is for the command, which then ends dnsmasq.
    detached: true,
  });
  cleanUp.defer(() => child.stdin.end());
  child.stdin.on('error', () => {});
  const listens = Promise.withResolvers<void>();
  let lastLine = '';
  createInterface(child.stderr).on('line', (line) => {
    lastLine = line.replace(/^dnsmasq\S*: /, '');
    if (line.includes('TFTP root is')) listens.resolve();
  });
  const failed = new Promise<never>((_, reject) =>
    child.on('close', () => {
      const advice = 'Stop other DHCP and TFTP servers on this card, or use another computer.';
      reject(new BuildError('factory', `dnsmasq has ended: ${lastLine}. ${advice}`));
    }),
  );
  await Promise.race([listens.promise, failed]);
  const running = cleanUp.move();
  return { failed, [Symbol.dispose]: () => running.dispose() };
}

function settingsOf(card: string, { address }: LineAddress, root: string): readonly string[] {
  return [
    ['conf-file=/dev/null', 'keep-in-foreground', 'log-facility=-', 'pid-file', 'user=nobody'],
    ['port=0', `interface=${card}`, 'except-interface=lo', 'bind-interfaces'],
    [`dhcp-range=${address},proxy`, 'leasefile-ro', 'enable-tftp', `tftp-root=${root}`],
    // A card's own iPXE is good enough if it knows HTTP.
    ['dhcp-match=set:ipxe,175,19'],
    Object.entries(loaders).flatMap(([firmware, loader]) => [
      `pxe-service=tag:!ipxe,${firmware},Trivet,${loader}`,
      `pxe-service=tag:ipxe,${firmware},Trivet,${scriptName}`,
    ]),
  ]
    .flat()
    .map((setting) => `--${setting}`);
}
