/** Connects both sides of the update before joining to this machine. */
import path from 'node:path';
import { realClock } from '../../../base/clock.ts';
import { rmSync, writeFileSync } from '../../../base/host/files.ts';
import type { Log } from '../../../base/logging/log.ts';
import type { UpdateAnswer, UpdateRequest } from '../../../cluster/enrolment/update-exchange.ts';
import { openOwnCopy, ownCopies } from '../../../machine/updates/copies/open-copy.ts';
import { devicePaths, readImageFactsIfValid } from '../../../machine/updates/device.ts';
import { readBefore } from '../../../machine/updates/notes.ts';
import { numberOf } from '../../../machine/updates/source/root-document.ts';
import { parseSignedDocument } from '../../../machine/updates/source/signed-document.ts';
import { readSystemStatus } from '../../../machine/updates/status.ts';
import { readBlankOffer } from './blank-offer.ts';
import { BlankServer } from './blank-server.ts';
import { BlankUpdate } from './blank-update.ts';

interface Places {
  readonly dataDirectory: string;
  readonly admin: { readonly socket: string };
}

let server: BlankServer | undefined;

export function serveBlank({ dataDirectory, admin }: Places, request: UpdateRequest): Promise<UpdateAnswer> {
  let copies: ReturnType<typeof ownCopies> = [];
  server ??= new BlankServer({
    image: readImageFactsIfValid(),
    copies: () => {
      // The boot partition may be mounted only after the first request.
      if (copies.length === 0) copies = ownCopies();
      return copies;
    },
    openCopy: (sha256, offset) => openOwnCopy(admin.socket, sha256, offset),
    readOffer: () => readBlankOffer(dataDirectory),
    clock: realClock,
  });
  return server.serve(request);
}

export function openBlankUpdate({ dataDirectory, admin }: Places, log: Log): BlankUpdate {
  const root = readImageFactsIfValid()?.updateRoot;
  return new BlankUpdate({
    readSystem: readSystemStatus,
    root: root === undefined ? 0 : Number(numberOf(root)),
    wasMember: () => readBefore(devicePaths)?.wasMember === true,
    // Most blank machines need no update, and would keep this code in their memory.
    download: async ({ sha256, sizeBytes }, openBytes) => {
      const { downloadUpdate } = await import('../download.ts');
      return downloadUpdate(path.join(dataDirectory, 'updates'), { sha256, sizeBytes }, openBytes);
    },
    install: async (file, { version, sizeBytes, roots }) => {
      const documents = roots.map((text) => parseSignedDocument(text, 'A root document'));
      const offer = { name: version, sizeBytes, retry: false, restart: false, roots: documents };
      const socket = path.join(path.dirname(admin.socket), 'update.sock');
      const { offerFile } = await import('../install-turn.ts');
      await offerFile(socket, file, offer, (sentence) => log.info(sentence));
      rmSync(file, { force: true });
      writeFileSync(devicePaths.powerRequests.reboot, '');
    },
    clock: realClock,
    log,
  });
}
