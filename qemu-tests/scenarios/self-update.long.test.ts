/**
 * A cluster with an application updates itself from a web server, one machine after the other. Then a version
 * is published whose agent does not start. Only one machine installs it, and returns to the previous version.
 */
import path from 'node:path';
import t from 'tap';
import type { RolloutAnswer, SystemStatus } from '../../runtime/admin/protocol.ts';
import { longestOutageSeconds, PageLoad, summarize } from '../../runtime/testing/page-load.ts';
import { findPages, manifest, waitForPage } from '../demo/page.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../kubectl-command.ts';
import { findForward } from '../lab/find-forward.ts';
import { getKey, putKey, waitForHa } from '../lab/observe.ts';
import { waitUntil } from '../lab/wait.ts';
import { openImage } from '../machine/image.ts';
import type { Machine } from '../machine/machine.ts';
import { buildRecipe, trivet } from '../trivet-command.ts';
import { formingLimitSeconds, stageLab } from './testing/stage.ts';
import { openUpdateSource } from './testing/update-source.ts';

t.setTimeout(9_000_000);

/** An emulated machine needs several minutes to install an update, and its restart takes some more. */
const updateLimitSeconds = 5_400;
const outageLimitSeconds = 15;
const recipe = 'qemu-tests/scenarios/testing/updating.yaml';

const image = openImage(await buildRecipe(recipe, { quiet: true }));
const lab = stageLab(t, image, { memoryMebibytes: 640 });
const source = await openUpdateSource(t, lab.directory);
const gateway = await lab.addGateway(3, source.port);
const machines = await lab.startMachines(3);
await waitForHa(machines, { limitSeconds: formingLimitSeconds });
const keys = copyOperatorKey(lab.directory);
const forward = await findForward(gateway, machines[0] as Machine);
const at = ['--server', `127.0.0.1:${forward.peerPort}`, '--keys', keys];
const kubeconfig = await writeKubeconfig(forward, path.join(lab.directory, 'kubeconfig'), keys);
const pages = await findPages(gateway, machines);
await kubectl(kubeconfig, ['wait', '--for=condition=Ready', 'nodes', '--all', '--timeout=1500s']);
await kubectl(kubeconfig, ['apply', '-f', manifest]);
await kubectl(kubeconfig, ['rollout', 'status', 'deployment/page', '--timeout=1500s']);
await waitForPage(pages);

async function publish(version: string, more = ''): Promise<void> {
  await source.publish(recipe, version, more);
  await trivet(['update', 'now', ...at]);
}

async function versions(): Promise<readonly string[]> {
  const systems = machines.map((machine) => machine.request('update.status') as Promise<SystemStatus>);
  return (await Promise.all(systems)).map(({ version, state }) => `${version} ${state}`);
}

async function readUpdates(): Promise<RolloutAnswer> {
  const machine = machines[0] as Machine;
  return (await machine.request('update.rollout', { action: 'status' })) as RolloutAnswer;
}

await t.test('the cluster updates itself, and neither writes nor visitors are lost', async (t) => {
  const acknowledged: string[] = [];
  let isOver = false;
  const write = async (): Promise<void> => {
    for (let number = 1; !isOver; number += 1) {
      for (const machine of machines) {
        const key = `update/${number}`;
        const isStored = await putKey(machine, key, String(number)).catch(() => null);
        if (isStored === null) continue;
        acknowledged.push(key);
        break;
      }
      await new Promise((resolve) => setTimeout(resolve, 1_000));
    }
  };
  const writing = write();
  const visitors = new PageLoad(pages, 0.5);
  const startedAtMs = performance.now();
  try {
    await publish('9.0.0');
    let last = '';
    await waitUntil(
      {
        what: 'all machines run the new version',
        limitSeconds: updateLimitSeconds,
        pauseMilliseconds: 10_000,
        report: () => `${last}\n${lab.report()}`,
      },
      async () => {
        const { text, problems } = await readUpdates();
        const now = [text, ...problems].join(' ');
        if (now !== last) t.comment(`${Math.round((performance.now() - startedAtMs) / 1_000)} s: ${now}`);
        last = now;
        return (await versions()).every((each) => each === '9.0.0 good') ? true : null;
      },
    );
  } finally {
    isOver = true;
    await Promise.all([writing, visitors.stop()]);
  }
  const requests = visitors.since(pages.map(({ name }) => name));
  const outageSeconds = longestOutageSeconds(requests);
  t.comment(`visitors: ${JSON.stringify(summarize(requests))}; nobody answered for ${outageSeconds} s`);
  t.ok(outageSeconds <= outageLimitSeconds, 'some machine always showed the page');
  t.comment(`downloaded: ${JSON.stringify([...source.downloadedBytes])}; ${acknowledged.length} writes`);
  await waitForHa(machines, { limitSeconds: formingLimitSeconds });
  for (const key of acknowledged)
    if ((await getKey(machines[0] as Machine, key)) === null) t.fail(`${key} is lost`);
});

await t.test('only one machine installs a version whose agent does not start', async (t) => {
  // The agent does not start, because it cannot create its socket in /proc.
  await publish('9.1.0', 'agent:\n  admin: { socket: /proc/trivet.sock }\n');
  const problems = await waitUntil(
    {
      what: 'the failure is reported',
      limitSeconds: updateLimitSeconds,
      pauseMilliseconds: 10_000,
      report: () => lab.report(),
    },
    async () => {
      const answer = await readUpdates();
      return answer.problems.length > 0 ? answer.problems : null;
    },
  );
  t.match(problems, [/Version 9\.1\.0 failed on .*, so no other machine installs it/]);
  await waitForHa(machines, { limitSeconds: formingLimitSeconds });
  t.same(await versions(), ['9.0.0 good', '9.0.0 good', '9.0.0 good']);
});
