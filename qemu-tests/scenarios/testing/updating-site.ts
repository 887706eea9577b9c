/** Three booted machines that serve a page, and update themselves from a web server on the host. */
import path from 'node:path';
import type { Test } from 'tap';
import type { Lab } from '../../../image/local/qemu/lab/lab.ts';
import { findForward, putKey, waitForHa } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { BootImage } from '../../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { RolloutAnswer, SystemStatus } from '../../../runtime/admin/protocol.ts';
import { findPages, manifest, waitForPage } from '../../demo/page.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { trivet } from '../../trivet-command.ts';
import { findLost } from './numbered-writes.ts';
import { patiently } from './operated-site.ts';
import type { ClientResult } from './retrying-client.ts';
import { calm, formingLimitSeconds, readKey, stageLab } from './stage.ts';
import type { PreparedVersion, UpdateSource } from './update-source.ts';

export const recipe = 'qemu-tests/scenarios/testing/updating.yaml';

/** An emulated machine needs several minutes to install an update, and its restart takes some more. */
const updateLimitSeconds = 10_800;
const firstValue = 'written before all updates';

export interface UpdatingSite {
  readonly lab: Lab;
  readonly gateway: Awaited<ReturnType<Lab['addGateway']>>;
  readonly machines: readonly Machine[];
  readonly first: Machine;
  /** The time from power-on until the cluster was highly available. It shows how fast this host is. */
  readonly formingSeconds: number;
  /** Prints a comment with the time since power-on. */
  readonly note: (t: Test, text: string) => void;
}

export interface ServingSite extends UpdatingSite {
  readonly pages: Awaited<ReturnType<typeof findPages>>;
  /** Runs kubectl until it succeeds, because an emulated machine sometimes answers too late. */
  readonly ask: (...words: string[]) => Promise<string>;
  /** Releases the version, and tells the cluster to look for it now, not within the next hour. */
  readonly releaseNow: (version: PreparedVersion) => Promise<void>;
}

export async function startSite(t: Test, image: BootImage, source: UpdateSource): Promise<UpdatingSite> {
  const lab = stageLab(t, image, { ...calm, memoryMebibytes: 640 });
  const gateway = await lab.addGateway(3, source.port);
  const startedAtMilliseconds = performance.now();
  const elapsedSeconds = (): number => (performance.now() - startedAtMilliseconds) / 1_000;
  const machines = await lab.startMachines(3);
  const [first] = machines as [Machine];
  await waitForHa(machines, { limitSeconds: formingLimitSeconds });
  const formingSeconds = elapsedSeconds();
  await patiently('the first key is written', () => putKey(first, 'first', firstValue));
  const note = (t: Test, text: string): void => void t.comment(`${Math.round(elapsedSeconds())} s: ${text}`);
  return { lab, gateway, machines, first, formingSeconds, note };
}

/** Starts the page's pods. Machines of 0.1.0 must be updated first. */
export async function servePage(site: UpdatingSite): Promise<ServingSite> {
  const { lab, gateway, machines, first } = site;
  const keys = copyOperatorKey(lab.directory);
  const forward = await findForward(gateway, first);
  const kubeconfig = await patiently('there is a kubeconfig', () =>
    writeKubeconfig(forward, path.join(lab.directory, 'kubeconfig'), keys),
  );
  const pages = await findPages(gateway, machines);
  const ask = (...words: string[]): Promise<string> => {
    const what = `kubectl ${words.join(' ')} succeeds`;
    return waitUntil({ what, limitSeconds: 900, pauseMilliseconds: 5_000 }, () => kubectl(kubeconfig, words));
  };
  const releaseNow = async ({ release }: PreparedVersion): Promise<void> => {
    release();
    await patiently('the update is requested', () =>
      trivet(['update', 'now', '--server', `127.0.0.1:${forward.peerPort}`, '--keys', keys]),
    );
  };
  await ask('apply', '-f', manifest, '-f', 'qemu-tests/scenarios/testing/page-budget.yaml');
  await ask('rollout', 'status', 'deployment/page', '--timeout=50s');
  await waitForPage(pages);
  return { ...site, pages, ask, releaseNow };
}

export function readSystems({ machines }: UpdatingSite): Promise<readonly SystemStatus[]> {
  return patiently('all machines report their system', () =>
    Promise.all(machines.map((machine) => machine.request('update.status') as Promise<SystemStatus>)),
  );
}

/** Notes each step of the rollout, until `isOver`. */
export async function follow(
  t: Test,
  { lab, machines, note }: UpdatingSite,
  isOver: (answer: RolloutAnswer) => boolean,
): Promise<RolloutAnswer> {
  let step = '';
  let asked = 0;
  const options = {
    what: 'the update is over',
    limitSeconds: updateLimitSeconds,
    pauseMilliseconds: 5_000,
    report: (): string => `${step}\n${lab.report()}`,
  };
  return await waitUntil(options, async () => {
    const machine = machines[asked % machines.length] as Machine;
    const answer = await machine.request('update.rollout', { action: 'status' }, 15_000).then(
      (found) => found as RolloutAnswer,
      () => null,
    );
    if (answer === null) {
      asked += 1;
      return null;
    }
    const now = [answer.text, ...answer.problems].join(' ');
    if (now !== step) note(t, now);
    step = now;
    return isOver(answer) ? answer : null;
  });
}

/** A failure also ends the wait, so that `expectVersion` reports it at once. */
export function hasEnded(version: string): (answer: RolloutAnswer) => boolean {
  return ({ text, machines, failures = [] }) =>
    failures.some((failure) => failure.version === version) ||
    (text === 'No machine needs an update.' && machines.every((machine) => machine.version === version));
}

export async function expectWrites(
  t: Test,
  { machines, first, note }: UpdatingSite,
  name: string,
  { acknowledged, repeated }: ClientResult,
): Promise<void> {
  await waitForHa(machines, { limitSeconds: formingLimitSeconds });
  note(t, `${acknowledged.length} writes were acknowledged, and ${repeated} needed a second attempt`);
  t.ok(acknowledged.length > 0);
  t.same(await findLost(first, name, acknowledged), [], 'no acknowledged write is lost');
  t.equal(await readKey(first, 'first'), firstValue);
}

/** Expects that all machines have kept this version, and serve the page. */
export async function expectVersion(t: Test, site: ServingSite, version: string): Promise<void> {
  const { ask, pages } = site;
  const systems = (await readSystems(site)).map((system) => `${system.version} ${system.state}`);
  t.same(systems, [`${version} good`, `${version} good`, `${version} good`]);
  await ask('rollout', 'status', 'deployment/page', '--timeout=50s');
  await waitForPage(pages);
  t.equal(await ask('get', 'nodes', '--output=jsonpath={..unschedulable}'), '', 'no node stays cordoned');
}
