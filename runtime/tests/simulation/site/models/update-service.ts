/** The services that write the slots and judge a version on trial, with the real protocol and verdict. */
import type net from 'node:net';
import { messageOf } from '../../../../base/message-of.ts';
import { askAgent, askContacts } from '../../../../machine/updates/ask-agent.ts';
import { contactsToKeep } from '../../../../machine/updates/contacts.ts';
import { devicePaths, readImageFacts } from '../../../../machine/updates/device.ts';
import { judgeTrial } from '../../../../machine/updates/judge-trial.ts';
import { OfferedUpdate } from '../../../../machine/updates/offered-update.ts';
import { UpdateFile } from '../../../../machine/updates/update-file.ts';
import { writeFileSync } from '../host/files.ts';
import { createServer } from '../host/sockets.ts';
import type { Machine } from './site.ts';

const agentSocket = '/run/trivet/trivet.sock';

export function serveUpdates(machine: Machine): void {
  createServer(async (socket) => {
    const update = await OfferedUpdate.receive(socket as unknown as net.Socket).catch(() => null);
    if (update === null) return;
    machine.site.pace.slowDown(3);
    const refusal = await perform(machine, update).catch(messageOf);
    await update.end(refusal === null, refusal ?? 'Done.');
  }).listen('/run/trivet/update.sock');
}

/** Returns a clause if the request is refused. */
async function perform(machine: Machine, update: OfferedUpdate): Promise<string | null> {
  const { slots, site } = machine;
  const { back, arming, isStaged } = update.offer;
  if (back !== undefined) {
    const refusal = slots.change(back.step, back.from);
    if (refusal === null && back.step === 'switch') writeFileSync(devicePaths.powerRequests.reboot, '');
    return refusal;
  }
  if (arming?.step === 'arm') {
    site.emit('armed', machine, site.publisher.version(arming.version));
    slots.before = {
      wasMember: true,
      networkDevices: 1,
      contacts: contactsToKeep(await askContacts(agentSocket)),
    };
  }
  if (arming !== undefined) return slots.change(arming.step, arming.version);
  if (slots.status().state === 'trial') return 'the running version is still on trial';
  const { version } = (await UpdateFile.open(update, readImageFacts()!.publicKey)).manifest;
  await site.sleep(site.world.between(0, 2));
  if (isStaged) slots.stage(version);
  else slots.installByHand(version);
  return null;
}

/** Resolves with true if the machine must restart. */
export async function watchTrial({ name, slots, site, version }: Machine): Promise<boolean> {
  const healthSeconds = readImageFacts()!.health.seconds;
  const verdict = await judgeTrial(
    { version: version.name, before: slots.before, healthSeconds, canFallBack: true },
    {
      look: async () => ({ agent: await askAgent(agentSocket), networkDevices: 1 }),
      checkContainers: async () => ({ kind: 'off' }),
      probeContacts: () => askContacts(agentSocket),
      selfContained: [],
      now: () => site.pace.now() / 1000,
      pause: site.pace.wait,
      tell: (sentence) => site.journal.log(sentence),
    },
  );
  if (verdict.kind !== 'good') site.journal.tell(`${name}: ${verdict.reason}`);
  return slots.conclude(verdict);
}
