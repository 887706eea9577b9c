/** Runs the demo's application on one machine of another recipe. */

import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { parse, stringify } from 'yaml';
import { Lab } from '../../image/local/qemu/lab/lab.ts';
import { waitForCluster } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import { requestPage } from '../../runtime/testing/page-load.ts';
import { isTolerated, noAnswer } from '../../runtime/testing/tolerated-errors.ts';
import { manifest, waitForPage } from '../demo/page.ts';
import { openSite, unlessCreated } from '../demo/site.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../kubectl-command.ts';
import type { RecipeImage } from '../recipe-images.ts';
import { buildRecipe, trivet } from '../trivet-command.ts';

const demoDirectory = path.resolve(import.meta.dirname, '../demo');
/** Long, because the machine may be emulated without KVM, and other work runs beside it. */
const limitSeconds = 2400;
/** An arm64 machine cannot tell that it is emulated, and would spend all its time in V8's compiler. */
const withoutCompiler = {
  path: '/usr/lib/systemd/system/trivet-emulation.service.d/arm64.conf',
  content: '[Unit]\nConditionArchitecture=\n',
};

/** @returns the seconds from power-on until the machine shows the page through the addons, with HTTPS. */
export async function showPage(image: string, directory: string): Promise<number> {
  const lab = Lab.open({
    memoryMebibytes: 1024,
    image: openImage(image),
    directory: path.join(directory, 'lab'),
  });
  try {
    const gateway = await lab.addGateway(1);
    const { forwards } = gateway;
    const [forward] = forwards as [(typeof forwards)[0]];
    const machine = await lab.addMachine();
    const startedAt = performance.now();
    await machine.powerOn();
    await waitForCluster([machine], limitSeconds);
    const report = (): string => machine.report();
    const keys = copyOperatorKey(lab.directory);
    const kubeconfig = await waitUntil({ what: 'the API answers', limitSeconds, report }, () =>
      writeKubeconfig(forward, path.join(lab.directory, 'kubeconfig'), keys),
    );
    await waitUntil({ what: 'the API accepts the application', limitSeconds, report }, () =>
      kubectl(kubeconfig, ['apply', '-f', manifest]),
    );
    await waitForPage([{ name: machine.name, port: forward.pagePort }], limitSeconds);
    const wait = { what: 'the command succeeds', limitSeconds, report };
    const change = (work: () => Promise<string>) =>
      waitUntil({ ...wait, tolerates: (error) => isTolerated(error, noAnswer) }, work);
    // The probes of three pods would take much of the one emulated processor.
    await change(() => kubectl(kubeconfig, ['scale', 'deployment/page', '--replicas=1']));
    const site = await openSite(gateway, machine, {
      trivet: (...words) => change(() => trivet(words)),
      kubectl: (...words) => change(() => kubectl(kubeconfig, words).catch(unlessCreated)),
    });
    const what = 'the network policy closes the node port';
    await waitUntil(
      { what, limitSeconds, report },
      async () => (await requestPage({ port: forward.pagePort }, 10_000)) === null || null,
    );
    await waitForPage([site], limitSeconds);
    return (performance.now() - startedAt) / 1000;
  } finally {
    await lab.close();
  }
}

/** Builds the recipe under test with the container image of the demo's page, for a cluster of one machine. */
export async function buildWithPage(
  { recipe, architecture }: RecipeImage,
  directory: string,
): Promise<string> {
  const own = path.join(directory, 'page');
  mkdirSync(own, { recursive: true });
  cpSync(path.join(demoDirectory, 'page.sh'), path.join(own, 'page.sh'));
  const read = (name: string): object => parse(readFileSync(path.join(demoDirectory, name), 'utf8'));
  const demo = { ...read('emulated.yaml'), ...read('page-image.yaml') };
  const parent = path.relative(own, path.resolve(recipe));
  // The factory's recipe names no cluster.
  const cluster = { name: 'trivet', secret: 'change-me-before-anything-real', expect: 1 };
  writeFileSync(
    path.join(own, 'page.yaml'),
    stringify({ ...demo, files: [withoutCompiler], extends: parent, cluster }),
  );
  return await buildRecipe(path.join(own, 'page.yaml'), {
    architecture,
    outputDirectory: path.join(own, 'out'),
    quiet: true,
  });
}
