/** Serves an addon over HTTPS on this node, with a certificate for all of the node's names. */

import { isIP } from 'node:net';
import { problemIf } from '../../../base/problems/problem.ts';
import { listedProblems } from '../../../base/problems/sentences.ts';
import { JobThread } from '../../../base/threads/job-thread.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import type { HttpHandler } from '../../../kubernetes/apiserver/http/exchange.ts';
import { parseEndpoint } from '../../../peers/address-book.ts';
import { isClockSet } from '../../certificates/clock-is-set.ts';
import type * as signing from '../../certificates/signing.ts';
import type { ComponentContext, StopReason } from '../../component.ts';
import { copyFilesOf, isCopyWanted } from '../../containers/start.ts';
import { readPublishedAddress } from '../../site-copy/stored-objects.ts';
import { explainTakers, followPortTakers } from '../port-takers.ts';
import { type CertificateOptions, CertificateSource } from './certificate.ts';
import { AddonPort } from './port.ts';

type Addon = CertificateOptions['addon'];

export function openAddonPort(addon: Addon, context: ComponentContext, handle: HttpHandler) {
  const { source, close } = openCertificate(addon, context);
  const port = new AddonPort({ ...context, addon }, source, handle);
  const closed = Promise.withResolvers<void>();
  void port.run().finally(closed.resolve);
  const takersOf = followPortTakers(context);
  const conflicts = (open: number) => explainTakers(addon, open, Object.values(takersOf(open)).flat());
  return {
    port,
    problems: () => [
      ...problemIf(
        'AddonPortClosed',
        `Addon ${addon}`,
        port.problem ?? (port.open && conflicts(port.open.port)[0]),
      ),
      ...listedProblems('CertificateFault', `Addon ${addon}`, source.problems),
    ],
    stop: async (reason: StopReason): Promise<void> => {
      await closed.promise;
      await close(reason === 'disabled');
    },
  };
}

function openCertificate(addon: Addon, context: ComponentContext) {
  const { config, client, members, clock } = context;
  const files = copyFilesOf(context, addon);
  const thread = new JobThread<typeof signing>({
    title: `the thread that signs the ${addon}’s certificate`,
    start: () => context.startThread('siteCertificates'),
    restMilliseconds: 5_000,
  });
  const source = new CertificateSource({
    addon,
    client,
    thread,
    files,
    clock,
    isClockSet: () => isClockSet(clock.wallNow()),
    clusterName: config().cluster.name,
    hosts: () => hostsOf(context),
    secretName: () => addonSettings(config(), addon).tlsSecret,
    maySaveSecrets: () => isCopyWanted(config().localCopy, members.ownRole()) === true,
  });
  return { source, close: (isErased: boolean) => Promise.all([thread.close(), isErased && files.erase()]) };
}

async function hostsOf({ config, store, members, credentials }: ComponentContext) {
  const { api, cluster } = config();
  const { name = cluster.name, addresses = [] } = members.member(credentials().nodeId) ?? {};
  const published = parseEndpoint(await readPublishedAddress(store, name), 0)?.host ?? [];
  const floating = cluster.address === undefined ? [] : [cluster.address, `${cluster.name}.local`];
  const bound = ['::', '0.0.0.0'].includes(api.address) ? [] : api.address;
  const all = [name, `${name}.local`, published, floating, bound, api.names, addresses.slice(0, 20)].flat();
  return [...new Set(all)].filter((host) => (isIP(host) ? !host.includes('%') : /^[\w.-]+$/.test(host)));
}
