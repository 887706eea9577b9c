/** One local node with the databases, and two clients that write all the time. */
import { globSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import type { Test } from 'tap';
import { imageInventory } from '../../../../../runtime/components/manifests/apply/inventory.ts';
import {
  trialRef,
  type Verdict,
  verdictsIn,
} from '../../../../../runtime/components/manifests/state/verdicts.ts';
import { until } from '../../../../../runtime/testing/until.ts';
import { openWorkstation } from '../workstation.ts';
import { DatabaseClient } from './client.ts';
import { manifestsOf, type Release } from './manifests.ts';

export interface Image extends Release {
  /** The recipe's field `release`. */
  readonly rules?: object;
}

export type DatabaseSite = Awaited<ReturnType<typeof openDatabaseSite>>;

/** @param hasSlots makes each release an update of the system. Otherwise, images have no versions. */
export async function openDatabaseSite(t: Test, first: Image, hasSlots: boolean) {
  const writing = new AbortController();
  const { up, trivet, kubectl, clusters } = openWorkstation(t);
  t.teardown(() => writing.abort());
  const folder = t.testdir();
  const run = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await trivet(...words);
    if (code !== 0) throw new Error(`trivet ${words.join(' ')}: ${out}${err}`);
    return out.trim();
  };
  const writeRecipe = (image: Image): string => {
    const isBad = image.isBroken || image.hasCrashingWeb;
    const recipe = {
      extends: `${import.meta.dirname}/databases.yaml`,
      ...(hasSlots && { version: String(image.number) }),
      edition: 2027,
      manifests: ['all.yaml'],
      release: { trialSeconds: isBad ? 15 : 120, stableSeconds: 3, ...image.rules },
    };
    writeFileSync(`${folder}/all.yaml`, manifestsOf(image));
    writeFileSync(`${folder}/shop.yaml`, JSON.stringify(recipe));
    return `${folder}/shop.yaml`;
  };
  const start = (image: Image, port: number) =>
    up(writeRecipe(image), ...(hasSlots ? ['--slots'] : []), '--offline', '-p', `${port}:30080`);
  const { port } = (await start(first, 0)).ports[0]!;
  const clients = [new DatabaseClient('postgres', port), new DatabaseClient('sqlite', port)] as const;
  for (const client of clients) await client.setUp();
  for (const client of clients) void client.keepWriting(writing.signal, 1_000);
  const readStatus = async () => JSON.parse(await run('status', '--json'));
  const { clusterName } = await readStatus();
  const readVerdicts = async () =>
    verdictsIn(
      JSON.parse(
        await kubectl([
          'get',
          '--raw',
          `/api/v1/namespaces/kube-system/configmaps/${trialRef(imageInventory).name}`,
          '--request-timeout=10s',
        ]),
      ),
    );
  const settingsFile = `${clusters}/${clusterName}/disks/node-1/trivet.json`;
  const readSettings = () => JSON.parse(readFileSync(settingsFile, 'utf8'));
  let output = '';
  let earlier: readonly Verdict[] = [];
  const cutPower = async (): Promise<void> => {
    await run('machines', 'off', 'node-1');
    await run('machines', 'on', 'node-1');
  };
  return {
    clients,
    trivet,
    run,
    cutPower,
    backupFile: `${folder}/backup`,
    clusterName,
    hasSlots,
    publish: async (image: Image): Promise<void> => {
      earlier = await until('the releases are known', readVerdicts, 180);
      const recipe = writeRecipe(image);
      if (hasSlots) await run('update', 'install', await run('build', recipe, '--local', '--out', folder));
      // The command also fails if the release is undone at once.
      else output = (await trivet('up', recipe)).err;
      if (output.includes('Nothing was changed')) throw new Error(output);
    },
    /** Returns the verdict on the release that was published or restored on last. */
    untilVerdict: (): Promise<Verdict> =>
      until(
        `the release has a verdict. ${output}`,
        async () =>
          (await pause(2_000).then(readVerdicts)).find(
            ({ origin, outcome }) =>
              !earlier.some((one) => one.origin === origin) && !['trial', 'undoing'].includes(outcome),
          ),
        420,
      ),
    /** A machine restarts to leave an undone version, which would interrupt the next command. */
    untilLeft: (number: number): Promise<true> =>
      until(
        `the machine has left version ${number}`,
        async () => {
          const { version, state } = JSON.parse(await run('update', 'status', '--json'));
          return version !== String(number) && state === 'good';
        },
        180,
      ),
    /** Replaces the machine by a new one with this image, and restores the site there. */
    restoreOn: async (image: Image): Promise<void> => {
      earlier = await readVerdicts();
      const { secret } = readSettings().cluster;
      await run('down');
      await start(image, port);
      // Each local cluster draws its own secret, but a real spare has that of the site.
      const settings = readSettings();
      writeFileSync(settingsFile, JSON.stringify({ ...settings, cluster: { ...settings.cluster, secret } }));
      const blank = (await readStatus()).clusterId;
      killAgent(settingsFile);
      await until('the agent is back', () => pause(3_000).then(readVerdicts), 120);
      await run('restore', `${folder}/backup`, '--confirm', clusterName, '--replace');
      const hasRestarted = async (): Promise<boolean> => {
        for (const keys of [`../running/${clusterName}.trivet`, `${clusterName}/keys`])
          rmSync(`${clusters}/${keys}/known-clusters`, { recursive: true, force: true });
        return ![blank, null].includes((await pause(3_000).then(readStatus)).clusterId);
      };
      await until('the restored cluster answers', hasRestarted, 180);
      await until('kubectl has access', () => run('kubeconfig', '--merge').then(readVerdicts), 120);
    },
  };
}

/** Ends the agent that sees this file as its own settings. Its node starts it again. */
function killAgent(settingsFile: string): void {
  const { dev, ino } = statSync(settingsFile);
  for (const folder of globSync('/proc/[0-9]*'))
    try {
      const own = statSync(`${folder}/root/var/trivet.json`);
      const isAgent = readFileSync(`${folder}/cmdline`, 'utf8').includes('trivet.cjs\0agent\0');
      if (isAgent && own.dev === dev && own.ino === ino)
        process.kill(Number(folder.slice('/proc/'.length)), 'SIGKILL');
    } catch {
      // The process has ended, or belongs to no node.
    }
}
