/** Gives an offline cluster of `trivet up` bad releases and a slow one, each with a new container image. */

import { writeFileSync } from 'node:fs';
import root, { type Test } from 'tap';
import { until } from '../../../runtime/testing/until.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

const timeout = 1_800_000;
root.setTimeout(timeout);

interface Flaws {
  /** A shell command that runs before the web server. */
  readonly start?: string;
  readonly image?: string;
  readonly migration?: string;
  readonly service?: string;
  readonly page?: string;
  /** A further object. */
  readonly object?: object;
  readonly dashboardPort?: number;
}

function recipeOf(version: number, flaws: Flaws): string {
  const { start = 'true', image = `trivet.local/web:${version}`, migration, service = 'web' } = flaws;
  const container = (script: string, more = '') =>
    `{ name: main, image: "${image}", command: [/usr/bin/busybox, sh, -c, ${JSON.stringify(script)}], ${more} }`;
  const serve = `${start}; exec busybox httpd -f -h /www`;
  const probe = 'startupProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 200 }';
  const workload = (kind: string, name: string, mounts = '', more = '') => `
      apiVersion: apps/v1
      kind: ${kind}
      metadata: { name: ${name} }
      spec:
        selector: { matchLabels: { app: ${name} } }
        template:
          metadata: { labels: { app: ${name} } }
          spec: { terminationGracePeriodSeconds: 1, containers: [${container(serve, `${probe}, ${mounts}`)}] }
        ${more}
      ---`;
  const claim =
    '{ metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Mi } } } }';
  const job = `{ backoffLimit: 0, template: { spec: { restartPolicy: Never, containers: [${container(migration ?? '')}] } } }`;
  return `
extends: cloud-x86_64
name: shop
addons: { ingress: {}, dashboard: { port: ${flaws.dashboardPort ?? 8443} } }
release:
  trialSeconds: 30
  stableSeconds: 5
  checks: [{ url: "http://web.default.svc/", contains: version }, { url: "https://shop.local/" }]
images:
  - name: web
    reference: trivet.local/web:${version}
    debian: [busybox-static]
    command: [/usr/bin/busybox]
    files: [{ path: /www/index.html, content: "${flaws.page ?? `version ${version}`}" }]
manifests:
  - content: |${workload('Deployment', 'web')}${workload('StatefulSet', 'db', 'volumeMounts: [{ name: data, mountPath: /data }]', `volumeClaimTemplates: [${claim}]`)}
      { apiVersion: v1, kind: Service, metadata: { name: web }, spec: { selector: { app: web }, ports: [{ port: 80 }] } }
      ---
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: { name: web }
      spec:
        rules:
          - http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: ${service}, port: { number: 80 } } } }] }
      ${flaws.object ? `---\n      ${JSON.stringify(flaws.object)}` : ''}
      ${migration ? `---\n      { apiVersion: batch/v1, kind: Job, metadata: { name: migrate }, spec: ${job} }` : ''}
`;
}

const deadWebhook = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: 'guard' },
  webhooks: [
    {
      name: 'guard.example.com',
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      clientConfig: { service: { namespace: 'default', name: 'guard' } },
      rules: [
        {
          apiGroups: ['', 'apps'],
          apiVersions: ['*'],
          operations: ['*'],
          resources: ['configmaps', 'secrets', 'pods', 'deployments'],
        },
      ],
    },
  ],
};

const badReleases: readonly (readonly [string, Flaws, RegExp])[] = [
  ['a crashing program', { start: 'echo no such column; exit 3' }, /db is down.*no such column/s],
  ['a missing image', { image: 'trivet.local/typo:1' }, /trivet.local\/typo:1/],
  [
    'a failed migration',
    { migration: 'echo table is locked; exit 1' },
    /migrate has failed.*table is locked/s,
  ],
  ['a broken route', { service: 'typo' }, /Ingress default\/web/],
  ['a webhook that refuses all writes', { object: deadWebhook }, /default\/db/],
  ['a wrong page', { page: 'oops' }, /check of \/ at http:..web.default.svc fails.*lacks "version"/s],
];

root.test('a site undoes bad releases', { ...withNodes, timeout }, async (t) => {
  const { up, trivet, kubectl, kubeconfig } = openWorkstation(t);
  const recipe = `${kubeconfig}.yaml`;
  let version = 0;
  const next = (flaws: Flaws): string => {
    version += 1;
    writeFileSync(recipe, recipeOf(version, flaws));
    return recipe;
  };
  const { ports } = await up(next({}), '--offline', '--nodes', '2', '-p', '0:80');
  const inDatabase = (script: string) => kubectl(['exec', 'db-0', '--', 'busybox', 'sh', '-c', script]);
  const serves = (expected: number) =>
    until(
      `version ${expected} serves, with its data`,
      async () => {
        const page = await fetch(`http://127.0.0.1:${ports[0]?.port}/`, {
          signal: AbortSignal.timeout(3_000),
        });
        const seen = [await page.text(), await inDatabase('cat /data/record /www/index.html')];
        return (
          seen.join() === `version ${expected},kept\nversion ${expected}` ||
          Promise.reject(new Error(seen.join()))
        );
      },
      120,
    );
  const ended = () =>
    until(
      'the trial has ended',
      async () => {
        const text = await kubectl([
          'get',
          'cm',
          '-n',
          'kube-system',
          'trial.trivet-manifests',
          '-o',
          'jsonpath={.data.state}',
        ]);
        const { trial, baseline } = JSON.parse(text);
        return (trial === null && JSON.stringify(baseline) === '{}') || Promise.reject(new Error(text));
      },
      240,
    );
  const step = (name: string, body: (t: Test) => Promise<void>) =>
    t.passing() && t.test(name, { timeout }, body);
  await until('a record is written', () => inDatabase('echo kept >/data/record').then(() => true), 120);
  await ended();

  await step('a crashing addon is rolled back and reported', async (t) => {
    const { code, err } = await trivet('up', next({ dashboardPort: 10_250 }));
    t.comment(err);
    t.match({ code, err }, { code: 1, err: /dashboard.*start the previous version again/s });
    await ended();
    await serves(1);
    await until('the addon runs', async () => /dashboard +running/.test((await trivet('addons')).out), 60);
  });

  for (const [name, flaws, reason] of badReleases)
    await step(`${name} is rolled back and reported`, async (t) => {
      // The command fails if the release is undone before it returns.
      const { code, err } = await trivet('up', next(flaws), '--wait', '0');
      t.equal(code, /(was|is being) rolled back/.test(err) ? 1 : 0, err);
      await ended();
      await serves(1);
      const { out } = await trivet('status');
      t.comment(out);
      t.match(out.slice(out.indexOf('was rolled back.')), reason);
    });

  await step('a slow but good release stays, until an operator consents to a rollback', async (t) => {
    // A migration that calls nobody would prevent no rollback.
    await up(next({ start: 'sleep 70', migration: 'until busybox wget -qO- web; do busybox sleep 1; done' }));
    await ended();
    await serves(version);
    t.notMatch((await trivet('status')).out, /rolled back/);
    t.match((await trivet('update', 'status')).out, /has passed its trial/);
    t.match(await trivet('update', 'rollback'), { err: /Job default\/migrate has run.*--force/ });
    t.match(await trivet('update', 'rollback', '--force'), {
      code: 0,
      out: /The site runs.*\nMachines with A.B slots .* now restart/,
    });
    await serves(1);
  });
});
