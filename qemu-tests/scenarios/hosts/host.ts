/** A booted stock system, the packages that it gets, and what a visitor sees of it. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import type { ArchitectureName } from '../../../image/base/architecture.ts';
import type { PackageReport } from '../../../image/builder/linux-package/build-package.ts';
import type { Forward } from '../../../image/local/qemu/lab/gateway.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { trivet } from '../../trivet-command.ts';
import { addForeignMachine, runIn, waitForShell } from '../testing/foreign-machine.ts';
import { stageDirectory, stageLab } from '../testing/stage.ts';
import { makeStockSystem, type StockSystem, whyNoStockSystems } from '../testing/stock-systems.ts';

export const hostOptions = { skip: whyNoStockSystems, timeout: 5_400_000 };
/** The machine's ports that a visitor tries: the ingress, and two of other programs. */
const ports = [80, 8081, 8082] as const;

export interface Host {
  readonly machine: Machine;
  readonly forward: Forward;
  readonly directory: string;
  /** Runs a command in the directory with the test's files. Rejects if it fails. */
  readonly run: (command: string) => Promise<string>;
  /** Returns null unless the port answers with a page. */
  readonly visit: (port: (typeof ports)[number], page?: string) => Promise<string | null>;
  readonly untilPage: (text?: string) => Promise<unknown>;
  readonly restart: () => Promise<void>;
}

/**
 * Builds `shop.yaml`, and returns the paths of its files.
 * @param changes fields of the recipe, as YAML
 */
export async function buildShop(t: Test, architecture: ArchitectureName, changes = '') {
  const directory = stageDirectory(t);
  const [recipe, out] = [path.join(directory, 'shop.yaml'), path.join(directory, 'out')];
  mkdirSync(out);
  writeFileSync(
    recipe,
    `extends: ${import.meta.dirname}/shop.yaml\narchitecture: ${architecture}\n${changes}`,
  );
  const { files }: PackageReport = JSON.parse(
    await trivet(['build', recipe, '--quick', '--development', '--json', '--out', out]),
  );
  const at = (name: string): string => path.join(out, name);
  return { run: at(files.run), deb: at(files.deb), rpm: at(files.rpm), update: at(files.update) };
}

export async function startHost(t: Test, system: StockSystem, files: readonly string[]): Promise<Host> {
  const image = await makeStockSystem(system);
  const lab = stageLab(t, image, { direct: true, memoryMebibytes: 2_048 });
  const published = ports.map((nodePort) => ({ protocol: 'tcp' as const, nodePort }));
  const forward = (await lab.addGateway(1, null, { published })).forwards[0]!;
  const machine = await addForeignMachine(lab, image, files);
  await machine.powerOn();
  await waitForShell(machine);
  const run = (command: string): Promise<string> => {
    t.comment(`${new Date().toISOString().slice(11, 19)} ${command}`);
    return runIn(machine, `cd /root/files; ${command}`);
  };
  const visit: Host['visit'] = async (port, page = '') => {
    const url = `http://127.0.0.1:${forward.publishedPorts[ports.indexOf(port)]}/${page}`;
    const answer = await fetch(url, { signal: AbortSignal.timeout(15_000) }).catch(() => null);
    return answer?.ok ? await answer.text().catch(() => null) : null;
  };
  const untilPage = (text = 'the page of the shop') =>
    waitUntil(
      { what: `the ingress serves "${text}"`, limitSeconds: 600, pauseMilliseconds: 2_000 },
      async () => ((await visit(80, 'cgi-bin/back'))?.includes(text) ? true : null),
    ).catch(async (error: Error) => {
      t.comment(await run('trivet status; systemctl --failed; journalctl -b -n 80 || true'));
      throw error;
    });
  const restart = async (): Promise<void> => {
    const readBoot = () => machine.request('run', { command: 'cat /proc/sys/kernel/random/boot_id' }, 10_000);
    const before = (await readBoot()).output;
    await run('systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot');
    await waitUntil({ what: 'the machine has restarted', limitSeconds: 900 }, async () =>
      (await readBoot()).output === before ? null : true,
    );
  };
  return { machine, forward, directory: lab.directory, run, visit, untilPage, restart };
}

/** Starts a web server of the host at port 8082, which its firewall must keep closed. */
export async function requireClosedPort(t: Test, { run, visit }: Host): Promise<void> {
  await run('echo own >/tmp/index.html; busybox httpd -p 8082 -h /tmp >/dev/null 2>&1');
  t.equal(await run('curl -s --retry 5 --retry-connrefused localhost:8082'), 'own\n');
  t.equal(await visit(8082), null, 'the other ports of the host stay closed');
}
