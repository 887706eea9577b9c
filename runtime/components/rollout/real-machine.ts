/** The machine on which the agent runs. The agent may not write to the slots, so it asks a service. */

import path from 'node:path';
import { stopPodsFirst } from '../../admin/stop-pods.ts';
import { writeFileSync } from '../../base/host/files.ts';
import { connect } from '../../base/host/sockets.ts';
import { packageDirectory } from '../../base/package-version.ts';
import { protocol } from '../../base/protocol.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { openOwnCopy, ownCopies } from '../../machine/updates/copies/open-copy.ts';
import { featureFormats } from '../../machine/updates/data-formats.ts';
import { devicePaths, readImageFactsIfValid } from '../../machine/updates/device.ts';
import { type Offer, offerUpdate } from '../../machine/updates/offered-update.ts';
import { readSystemStatus } from '../../machine/updates/status.ts';
import type { ComponentContext } from '../component.ts';
import { hashOfManifests, manifestsFile } from '../manifests/read/manifest-list.ts';
import { factsIn } from '../nodes/system-facts.ts';
import { writeBlankOffer } from './blank/blank-offer.ts';
import { openInstaller } from './install-turn.ts';
import type { UpdatedMachine } from './machine.ts';
import { probeContacts } from './probe-contacts.ts';
import { openFromAny } from './shared-update.ts';
import { readSource } from './source.ts';

export function realMachine(context: ComponentContext): UpdatedMachine {
  const { server, client, config, members, nodeName, status, clock, log } = context;
  const { admin, dataDirectory, base } = config();
  const image = readImageFactsIfValid();
  const socket = path.join(path.dirname(admin.socket), 'update.sock');
  const installer = openInstaller({
    url: image?.updateSource ?? '',
    socket,
    dataDirectory,
    openShared: async (sha256, offset) => {
      const { items } = await client.list({ ...resources.nodes, namespace: '' });
      const holders = items
        .filter((node) => {
          const { holds, copies } = factsIn(node) ?? {};
          return holds === sha256 || copies?.some((copy) => copy.sha256 === sha256);
        })
        .map(({ metadata }) => metadata.name ?? '')
        .filter((name) => name !== nodeName() && members.isOnline(name));
      return await openFromAny(server, holders, sha256, offset);
    },
    tell: (sentence) => log.info(sentence),
  });
  return {
    ...installer,
    image,
    protocol,
    manifests: image && hashOfManifests(manifestsFile, base.manifests.sources),
    readSystem: readSystemStatus,
    copies: ownCopies,
    openCopy: (sha256, offset) => openOwnCopy(admin.socket, sha256, offset),
    offerToBlanks: (offer) => writeBlankOffer(dataDirectory, offer),
    changeSlots: (step, version) =>
      step === 'arm' || step === 'disarm'
        ? askService(socket, { arming: { step, version } })
        : askService(socket, {
            back: { step, from: version, features: featureFormats.filter(members.hasFeature) },
          }),
    // The update of a package restarts only the agent.
    stopPods: async () => (packageDirectory === null ? await stopPodsFirst(admin.socket) : undefined),
    restart: () => writeFileSync(devicePaths.powerRequests.reboot, ''),
    probeContacts: () => probeContacts(status, clock),
    readSource,
  };
}

/** Returns a clause if the service refuses, and null if it has done the step. */
async function askService(socket: string, request: Pick<Offer, 'back' | 'arming'>): Promise<string | null> {
  const connection = connect(socket);
  try {
    const offer = { name: '', sizeBytes: 0, retry: false, restart: false, ...request };
    const { ok, message } = await offerUpdate(
      connection,
      offer,
      async () => new Uint8Array(),
      () => {},
    );
    return ok ? null : message.replace(/\.$/, '');
  } finally {
    connection.destroy();
  }
}
