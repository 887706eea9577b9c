/**
 * One of three machines runs an application. All lose power, and only that machine returns, while the
 * registry is off. Later the others return too.
 */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { findForward, readStatus, waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import {
  listPods,
  pagePath,
  pagePattern,
  serveShopImage,
  shopManifest,
} from '../../runtime/kubernetes/node/local-copy/testing/shop.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../kubectl-command.ts';
import { formingLimitSeconds as limitSeconds, stageImage, stageLab } from './testing/stage.ts';

t.setTimeout(7_200_000);

const image = await stageImage('qemu-tests/scenarios/testing/pulling.yaml');

t.test('a machine that returns alone serves its application', async (t) => {
  const lab = stageLab(t, image, { direct: true, memoryMebibytes: 768 });
  const registry = await serveShopImage(path.join(lab.directory, 'registry'), spawn);
  t.teardown(registry.close);
  const gateway = await lab.addGateway(3, registry.port);
  const machines = await lab.startMachines(3);
  await waitForHa(machines, { limitSeconds });
  const [own, ...others] = machines as [Machine, ...Machine[]];
  const forward = await findForward(gateway, own);
  const wait = <T>(what: string, look: () => Promise<T | null>) =>
    waitUntil({ what, limitSeconds, pauseMilliseconds: 3_000 }, look);
  const keys = copyOperatorKey(lab.directory);
  const kubeconfig = await wait('there is a kubeconfig', () =>
    writeKubeconfig(forward, path.join(lab.directory, 'kubeconfig'), keys),
  );
  const untilOutput = (words: readonly string[], pattern: RegExp) =>
    wait(`the output of kubectl matches ${pattern}`, async () => {
      const text = (await kubectl(kubeconfig, words)).replace(/ +/g, ' ');
      if (pattern.test(text)) return text;
      throw new Error(text);
    });
  const untilPage = () =>
    wait('the page is served', async () => {
      const answer = await fetch(`http://127.0.0.1:${forward.pagePort}${pagePath}`, {
        signal: AbortSignal.timeout(10_000),
      });
      return pagePattern.exec((await answer.text()).trim())?.[0] ?? null;
    });
  const untilNodesAreReady = () => untilOutput(['get', 'nodes'], /(\n\S+ Ready .*){3}/);

  await untilNodesAreReady();
  const { name } = (await readStatus(own)).self;
  await untilOutput(['get', 'node', name, '-o', 'jsonpath={.spec.taints}'], /^(\[\])?$/);
  const manifest = path.join(lab.directory, 'shop.yaml');
  writeFileSync(manifest, shopManifest('10.77.0.2', name));
  await untilOutput(['apply', '-f', manifest], /till/);
  const pods = await untilOutput(listPods, /^(\S+ true 0 \S+\n){3}$/);
  const page = await untilPage();

  registry.close();
  await Promise.all(machines.map((machine) => machine.cutPower()));
  const startMilliseconds = performance.now();
  await own.powerOn();
  t.equal(await untilPage(), page, 'the page has its data');
  t.comment(
    `${Math.round((performance.now() - startMilliseconds) / 1000)} s from power-on until the page was served`,
  );
  const { leader, warnings } = await readStatus(own);
  t.equal(leader, null);
  t.match(warnings.join(), /from its local copy.*wait for the quorum.*default\/till/);

  await Promise.all(others.map((machine) => machine.powerOn()));
  await waitForHa(machines, { limitSeconds });
  await untilNodesAreReady();
  const later = await untilOutput(listPods, /^(\S+ true [1-9] \S+\n){3}$/);
  t.equal(later, pods.replaceAll('true 0', 'true 1'), 'only the power cut has restarted the pods');
  t.equal(await untilPage(), page);
});
