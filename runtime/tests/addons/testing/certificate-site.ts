/** Runs the addon `certificates` in this process, with a real API and a stand-in for the ingress. */
import { X509Certificate } from 'node:crypto';
import { createServer } from 'node:http';
import type { Test } from 'tap';
import { type Clock, realClock } from '../../../base/clock.ts';
import { challengesRef, readProblems } from '../../../components/certificates/own-objects.ts';
import {
  type CertificatesOptions,
  runCertificates,
} from '../../../components/certificates/run-certificates.ts';
import {
  createAuthority,
  createRequest,
  issue,
  renewalId,
} from '../../../components/certificates/signing.ts';
import { pairIn } from '../../../components/certificates/tls-secret.ts';
import { listen } from '../../../components/ingress/testing/http.ts';
import { ingressResources } from '../../../components/ingress-api/classes.ts';
import { openTestSite } from '../../../components/testing/test-site.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { until } from '../../../testing/until.ts';

const signing = { createAuthority, createRequest, issue, renewalId };
const run = (name: keyof typeof signing, ...words: unknown[]) => Reflect.apply(signing[name], null, words);
export const secretRef = (name: string, namespace = 'default') => ({ ...resources.secrets, namespace, name });

export async function openSite(t: Test) {
  const settings = { ...addonSettings({ addons: {} }, 'certificates'), enabled: true };
  /** The first is an error of the wall clock. The second moves only the monotonic clock. */
  const time = { aheadMinutes: 0, passedMinutes: 0 };
  const clock: Clock = {
    now: () => realClock.now() + time.passedMinutes * 60_000,
    wallNow: () => Date.now() + time.aheadMinutes * 60_000,
    after: (milliseconds, work) => realClock.after(milliseconds / 20, work),
  };
  const { client, openTerm } = await openTestSite(t, { clock });
  const ingress = await openIngress(t, client);
  let term: ReturnType<typeof openTerm> | undefined;
  const stop = () => term?.end();
  const changeLeader = (): void => {
    stop();
    term = openTerm();
    runCertificates(term, {
      thread: { run } as CertificatesOptions['thread'],
      clusterName: 'edge',
      machineNames: () => ['node-1.local'],
      ownHosts: () => ['edge.local', '192.0.2.11'],
      listIngresses: async () => [{ host: ingress.address, port: ingress.port }],
      settings: () => settings,
      isClockSet: () => true,
      isTimeAgreed: () => true,
    });
  };
  changeLeader();
  const addIngress = (name: string, tls: object = { secretName: name }, namespace = 'default') =>
    client.create(ingressResources.ingresses, {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { namespace, name },
      spec: { ingressClassName: 'trivet', rules: [{ host: `${name}.example.net` }], tls: [tls] },
    });
  const issued = (name: string, issuer: RegExp, unlike = '', namespace = 'default') =>
    until(`${name} is issued`, async () => {
      const { chain } = pairIn(await client.find(secretRef(name, namespace)));
      return (
        (chain !== unlike && issuer.test(new X509Certificate(chain).issuer) && chain) ||
        Promise.reject(await readProblems(client))
      );
    });
  const reported = (text: RegExp) =>
    until(`${text} is reported`, async () => {
      const all = await readProblems(client);
      return all.find((one) => text.test(one)) ?? Promise.reject(all);
    });
  return { client, ingress, settings, time, addIngress, issued, reported, changeLeader, stop };
}

/** For the ACME server, the host `elsewhere` leads to another site. */
async function openIngress(t: Test, client: ApiClient) {
  const server = createServer(({ url = '', headers }, response) => {
    const isElsewhere = headers.host?.startsWith('elsewhere') && headers['user-agent'] !== 'trivet';
    if (ingress.isOutdated || isElsewhere) return void response.end('the page of an application');
    void client.get(challengesRef).then(
      ({ data }) => response.end(data?.[url.split('/').at(-1) ?? '']),
      () => response.destroy(),
    );
  });
  const ingress = { ...(await listen(server)), isOutdated: false };
  t.teardown(() => void server.close());
  return ingress;
}
