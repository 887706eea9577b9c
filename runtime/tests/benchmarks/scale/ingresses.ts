/**
 * Ingresses, each with its own Service, host and certificate. The API and the addons `ingress` and
 * `certificates` run in this process. HAProxy is real, but its processes are not measured.
 */

import type { Test } from 'tap';
import {
  type CertificatesOptions,
  runCertificates,
} from '../../../components/certificates/run-certificates.ts';
import { createAuthority, issue } from '../../../components/certificates/signing.ts';
import { ingressOf, serviceOf } from '../../../components/ingress/testing/objects.ts';
import { openAddon } from '../../../components/ingress/testing/open-addon.ts';
import { ingressResources } from '../../../components/ingress-api/classes.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { until } from '../../../testing/until.ts';
import type { Site, SiteOptions } from './site.ts';

const signing = { createAuthority, issue };
const run = (name: keyof typeof signing, ...words: unknown[]) => Reflect.apply(signing[name], null, words);
const machineNames = Array.from({ length: 60 }, (_, number) => `node-${number}.local`);
const limitSeconds = 300;

export async function openIngresses({ directory, cleanUp }: SiteOptions): Promise<Site> {
  const t = {
    teardown: (end: () => void) => cleanUp.defer(end),
    comment: console.error,
    testdir: () => directory,
    passing: () => true,
  };
  const { client, term, create, get } = await openAddon(t as unknown as Test);
  runCertificates(
    { ...term, client },
    {
      thread: { run } as CertificatesOptions['thread'],
      clusterName: 'bench',
      ownHosts: () => [],
      machineNames: () => machineNames,
      listIngresses: async () => [],
      settings: () => ({ ...addonSettings({ addons: {} }, 'certificates'), enabled: true }),
      isClockSet: () => true,
      isTimeAgreed: () => true,
    },
  );
  const secrets = term.informers.of(resources.secrets, { metadataOnly: true }).lister;
  const ingresses = term.informers.of(ingressResources.ingresses).lister;
  let created = 0;
  const growTo = async (size: number): Promise<void> => {
    for (; created < size; created += 1) {
      const name = `app-${created}`;
      const spec = { tls: [{ hosts: [`${name}.test`], secretName: name }] };
      await create(serviceOf(name), ingressOf(name, { paths: [['Prefix', '/', name]], spec }));
    }
    await until('all have certificates', () => secrets.all().length > size, limitSeconds);
    const haveAddresses = () => ingresses.all().every(({ status }) => status?.loadBalancer?.ingress?.length);
    await until('all have addresses', haveAddresses, limitSeconds);
    await until(
      'the last one answers',
      async () => (await get(`https://app-${size - 1}.test/`)).status === 200,
    );
  };
  return { pids: () => [process.pid], growTo, actions: {} };
}
