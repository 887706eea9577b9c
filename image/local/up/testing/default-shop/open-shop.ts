/** Three local nodes on a small disk of their own, with the shop's programs and their customers. */
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Test } from 'tap';
import { imageInventory } from '../../../../../runtime/components/manifests/apply/inventory.ts';
import type { Verdict } from '../../../../../runtime/components/manifests/state/verdicts.ts';
import { trialRef, verdictsIn } from '../../../../../runtime/components/manifests/state/verdicts.ts';
import { until } from '../../../../../runtime/testing/until.ts';
import { openWorkstation } from '../workstation.ts';
import { Customer } from './customer.ts';
import { chartTemplate, composeProject, type Project, plainManifests, ports } from './projects.ts';

export const hasHelm = spawnSync('sh', ['-c', 'command -v helm']).status === 0;

export type Shop = Awaited<ReturnType<typeof openShop>>;

export async function openShop(t: Test, first: Project) {
  const disk = mountDisk(t);
  const buying = new AbortController();
  const { up, trivet, kubectl, kubeconfig } = openWorkstation(t, { parent: disk });
  t.teardown(() => buying.abort());
  const folder = t.testdir({
    chart: { templates: {}, 'Chart.yaml': 'apiVersion: v2\nname: chart\nversion: 1.0.0' },
  });
  const writeProject = (project: Project): string => {
    const recipe = {
      extends: `${import.meta.dirname}/../databases/databases.yaml`,
      compose: 'compose.yaml',
      release: { trialSeconds: project.fault ? 45 : 240, stableSeconds: 5 },
    };
    for (const [name, text] of Object.entries(composeProject(project)))
      writeFileSync(`${folder}/${name}`, text);
    writeFileSync(`${folder}/shop.yaml`, JSON.stringify(recipe));
    return `${folder}/shop.yaml`;
  };
  const upgradeChart = async (version: number): Promise<void> => {
    writeFileSync(`${folder}/chart/templates/all.yaml`, chartTemplate({ version, format: version }));
    const words = ['upgrade', '--install', 'chart', `${folder}/chart`, '--wait', '--kubeconfig', kubeconfig];
    await promisify(execFile)('helm', words);
  };
  const rollOut = async (...words: string[]): Promise<void> => {
    await kubectl(words);
    await kubectl(['rollout', 'status', 'deployment/plain', '--timeout=5m']);
  };
  const applyPlain = (version: number): Promise<void> => {
    writeFileSync(`${folder}/plain.yaml`, plainManifests({ version, format: version }));
    return rollOut('apply', '-f', `${folder}/plain.yaml`);
  };
  const published = Object.values(ports).flatMap((port) => ['-p', `0:${port}`]);
  const report = await up(writeProject(first), '--nodes', '3', '--offline', '--timeout=900', ...published);
  await applyPlain(1);
  if (hasHelm) await upgradeChart(1);
  const customers = Object.keys(ports)
    .map((name, index) => new Customer(name, [report.ports[index]!.port]))
    .filter(({ name }) => hasHelm || name !== 'chart');
  for (const customer of customers) void customer.keepBuying(buying.signal, 1_000);
  const trial = `/api/v1/namespaces/kube-system/configmaps/${trialRef(imageInventory).name}`;
  const readVerdicts = () =>
    kubectl(['get', '--raw', trial, '--request-timeout=10s']).then(
      (text) => verdictsIn(JSON.parse(text)),
      () => null,
    );
  return {
    customers,
    kubectl,
    upgradeChart,
    applyPlain,
    restartPlain: () => rollOut('rollout', 'restart', 'deployment/plain'),
    /** @param during runs beside the trial */
    release: async (project: Project, during = async () => {}): Promise<Verdict> => {
      const earlier = await until('the releases are known', readVerdicts, 300);
      // The command also fails if the release is undone at once.
      const { err } = await trivet('up', writeProject(project), '--wait=0');
      await during();
      const isNew = ({ origin, outcome }: Verdict) =>
        !earlier.some((one) => one.origin === origin) && !['trial', 'undoing', 'postponed'].includes(outcome);
      const verdict = await until(
        `the release has a verdict. ${err}`,
        async () => (await pause(3_000).then(readVerdicts))?.find(isNew),
        1_200,
      );
      return verdict;
    },
    cutPower: async (node: string): Promise<void> => {
      for (const state of ['off', 'on']) {
        const { code, err } = await trivet('machines', state, node);
        if (code !== 0) throw new Error(err);
      }
    },
    /** Returns a function that frees the disk again. */
    fillDisk: (freeBytes: number): (() => void) => {
      const { bavail, bsize } = statfsSync(disk);
      spawnSync('fallocate', ['-l', String(bavail * bsize - freeBytes), `${disk}/filler`]);
      return () => rmSync(`${disk}/filler`);
    },
  };
}

function mountDisk(t: Test): string {
  const folder = mkdtempSync(`${tmpdir()}/trivet-disk-`);
  const [file, place] = [`${folder}/disk`, `${folder}/mounted`];
  mkdirSync(place);
  execFileSync('/usr/sbin/mkfs.ext4', ['-q', '-m0', file, '8G']);
  execFileSync('mount', ['-o', 'loop', file, place]);
  t.teardown(() => {
    execFileSync('umount', ['--lazy', place]);
    rmSync(folder, { recursive: true });
  });
  return place;
}
