/**
 * Traefik's unmodified chart becomes an image, a machine without a way out serves it, and a second build
 * gives the same bytes. Debian has neither Helm nor Traefik, so the test needs `helm` on the PATH, the
 * chart's folder in TRIVET_TRAEFIK_CHART, and an OCI archive of Traefik's image in TRIVET_TRAEFIK_IMAGE.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { parse, stringify } from 'yaml';
import { openHelm } from '../../image/builder/application/render/helm.ts';
import { sha256OfFile } from '../../image/builder/disk/write-disk.ts';
import { openRegistry } from '../../image/builder/registry/testing/open-registry.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import { requestPage } from '../../runtime/testing/page-load.ts';
import { startLimitSeconds } from '../demo/page.ts';
import { buildRecipe, readBuildReport, trivet } from '../trivet-command.ts';
import { stageLab } from './testing/stage.ts';

const { TRIVET_TRAEFIK_CHART: chart = '', TRIVET_TRAEFIK_IMAGE: archive = '' } = process.env;
const skip = (chart === '' || archive === '') && 'needs TRIVET_TRAEFIK_CHART and TRIVET_TRAEFIK_IMAGE';
const timeout = 3_600_000;
t.setTimeout(timeout);

const out = path.resolve('out/traefik');
const isBuilt = process.env.TRIVET_IMAGE_IS_BUILT === '1';

await t.test(
  'a public chart builds twice with the same bytes',
  { skip: skip || isBuilt, timeout },
  async (t) => {
    const directory = t.testdir();
    const at = (name: string): string => path.join(directory, name);
    for (const name of ['HELM_CONFIG_HOME', 'HELM_CACHE_HOME', 'HELM_DATA_HOME', 'DOCKER_CONFIG'])
      process.env[name] = at(name);
    const { version, appVersion } = parse(readFileSync(path.join(chart, 'Chart.yaml'), 'utf8'));
    const { host, copy } = await openRegistry(t, directory);
    await copy(`oci-archive:${archive}`, `docker://${host}/images/traefik:${appVersion}`);
    const helm = await openHelm(directory, process.env);
    await helm.run(['package', chart, '--destination', directory]);
    await helm.run(['push', at(`traefik-${version}.tgz`), `oci://${host}`, '--plain-http']);
    const values = {
      image: { registry: host, repository: 'images/traefik' },
      global: { checkNewVersion: false },
      service: { spec: { type: 'NodePort' } },
      ports: { web: { nodePort: 30_080 } },
      // An emulated machine starts the program slowly.
      livenessProbe: { initialDelaySeconds: 600 },
      // Traefik answers only after it has read this custom resource from the API.
      ingressRoute: { healthcheck: { enabled: true, entryPoints: ['web'], matchRule: 'PathPrefix(`/`)' } },
    };
    const recipe = {
      extends: 'cloud-x86_64',
      name: 'edge',
      strict: true,
      pullImages: true,
      sizes: { slot: '1G' },
      cluster: { expect: 1 },
      charts: [{ name: 'traefik', namespace: 'traefik', chart: `oci://${host}/traefik`, version, values }],
    };
    writeFileSync(at('edge.yaml'), stringify(recipe));
    await buildRecipe(at('edge.yaml'), { outputDirectory: out, quiet: true });
    const { files } = readBuildReport(out);
    await trivet([
      'build',
      at('edge.yaml'),
      '--lock',
      path.join(out, files.lock),
      '--out',
      at('second'),
      '--development',
    ]);
    for (const name of [files.raw, files.lock])
      t.equal(await sha256OfFile(at(`second/${name}`)), await sha256OfFile(path.join(out, name)), name);
  },
);

await t.test('a machine without a registry serves the chart', { skip, timeout }, async (t) => {
  const raw = path.join(out, readBuildReport(out).files.raw);
  const lab = stageLab(t, openImage(raw), { direct: true, memoryMebibytes: 1024 });
  const { forwards } = await lab.addGateway(1);
  await lab.startMachines(1);
  const waiting = { what: 'Traefik answers', limitSeconds: startLimitSeconds, pauseMilliseconds: 2_000 };
  t.equal(await waitUntil(waiting, () => requestPage({ port: forwards[0]!.pagePort }, 10_000)), 'OK');
});
