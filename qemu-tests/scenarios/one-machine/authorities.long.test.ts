/**
 * Shows without the internet that a machine's containerd trusts Let's Encrypt. The test's server has a
 * certificate that only claims to come from ISRG Root X1. containerd's error names that authority only if it
 * has loaded the real one, and has tried its key.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import t from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { buildRecipe } from '../../trivet-command.ts';
import { formingLimitSeconds, recipe, stageDirectory, stageLab } from '../testing/stage.ts';

t.setTimeout(4_800_000);

const cwd = stageDirectory(t);
// Names are compared byte by byte, and the real one consists of PrintableStrings.
writeFileSync(
  path.join(cwd, 'openssl.cnf'),
  '[req]\nstring_mask = nombstr\ndistinguished_name = name\n[name]\n',
);

function certify(name: string, subject: string, options: string) {
  const words = `req -config openssl.cnf -x509 -newkey rsa:2048 -nodes -out ${name}.crt -keyout ${name}.key ${options}`;
  execFileSync('openssl', [...words.split(' '), '-subj', subject], { cwd, stdio: 'pipe' });
  const read = (ending: string) => readFileSync(path.join(cwd, `${name}.${ending}`));
  return { cert: read('crt'), key: read('key') };
}

function serverOf(name: string, authority: string) {
  certify(name, authority, '-addext basicConstraints=critical,CA:TRUE');
  return certify(
    'server',
    '/CN=registry',
    `-CA ${name}.crt -CAkey ${name}.key -addext subjectAltName=IP:10.77.0.2`,
  );
}

const imitated = serverOf('imitated', '/C=US/O=Internet Security Research Group/CN=ISRG Root X1');
const ofCompany = serverOf('company', '/CN=Company');

for (const certificates of [[], ['company.crt']])
  await t.test(`with certificates: [${certificates}]`, { timeout: 2_400_000 }, async (t) => {
    const recipeFile = path.join(cwd, 'trust.yaml');
    writeFileSync(
      recipeFile,
      JSON.stringify({ extends: path.resolve(recipe), cluster: { expect: 1 }, certificates }),
    );
    const image = openImage(
      await buildRecipe(recipeFile, { outputDirectory: path.join(cwd, 'out'), quiet: true }),
    );
    const registry = createServer(imitated, (_, response) => response.writeHead(404).end());
    await once(registry.listen(0, '127.0.0.1'), 'listening');
    t.teardown(() => void registry.close());
    const lab = stageLab(t, image, { direct: true });
    const { forwards } = await lab.addGateway(1, (registry.address() as AddressInfo).port);
    await waitForCluster(await lab.startMachines(1), formingLimitSeconds);
    const wait = (what: string, ask: () => Promise<string>) =>
      waitUntil(
        { what, limitSeconds: formingLimitSeconds, pauseMilliseconds: 3_000 },
        async () => (await ask()) || null,
      );
    const keys = copyOperatorKey(lab.directory);
    const kubeconfig = await wait('the API answers', () =>
      writeKubeconfig(forwards[0]!, path.join(lab.directory, 'kubeconfig'), keys),
    );
    const pull = async (name: string): Promise<string> => {
      await wait('the pod is created', () =>
        kubectl(kubeconfig, ['run', name, `--image=10.77.0.2:80/${name}:1`]),
      );
      const events = ['get', 'events', `--field-selector=reason=Failed,involvedObject.name=${name}`];
      return await wait('the pull fails', () => kubectl(kubeconfig, events));
    };
    t.match(await pull('public'), /trying to verify candidate authority certificate "ISRG Root X1"/);
    registry.setSecureContext(ofCompany);
    t.match(
      await pull('private'),
      certificates.length > 0 ? /not found/ : /signed by unknown authority(?! \(possibly)/,
    );
  });
