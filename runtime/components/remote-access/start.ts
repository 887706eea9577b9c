/**
 * Starts the addon `remote-access`. Each machine has its own connection to the relay, and keeps the key and
 * the time limit on its own disk. So only a new key needs a quorum.
 */
import path from 'node:path';
import { type AdminCall, AdminRefusal } from '../../admin/server.ts';
import { timeoutSignal } from '../../base/host/time.ts';
import { messageOf } from '../../base/message-of.ts';
import { repeat } from '../../base/repeat.ts';
import { perform } from '../../kubernetes/client/writes.ts';
import type { ComponentContext, NodeServices, RunningComponent } from '../component.ts';
import { componentClient } from '../runner/rights.ts';
import { Access } from './access.ts';
import { openingCalls } from './calls.ts';
import { methods } from './methods.ts';
import { Opening } from './opening.ts';
import { keyRef, SiteKey } from './site-key.ts';

export { rights } from './rights.ts';

const roundMilliseconds = 10_000;
const callMilliseconds = 5_000;
/** The request to close may have come through the relay, and its answer must still leave. */
const farewellMilliseconds = 1_000;
const noKey =
  'This machine does not have the site’s key for the relay yet. It needs a quorum once to get it.';

export function start(context: ComponentContext): RunningComponent {
  const { clock, log, signal, members, serving } = context;
  const key = new SiteKey(context, clientOf(context));
  const opening = new Opening(path.join(context.config().dataDirectory, 'remote-access.json'), clock);
  const access = new Access(context, key, opening);
  const save = () =>
    opening.save().catch((error) => log.debug({ error: messageOf(error) }, 'an opening was not saved'));
  const apply = (): Promise<void> => {
    access.update();
    return save();
  };
  const change = async (minutes: number, { operator }: AdminCall): Promise<void> => {
    const refusal = refusalOf(access, key, minutes);
    if (refusal !== null) throw new AdminRefusal('notPossible', refusal);
    opening.set(minutes * 60_000, operator ?? `root on ${context.nodeName() ?? 'the machine'}`);
    await Promise.all([save(), compareWithOthers(context, opening)]);
    if (minutes > 0) access.update();
    else clock.after(farewellMilliseconds, () => access.update());
  };
  const failure = 'the addon remote-access will try again';
  const everyMilliseconds = () => (key.value === null ? 1_000 : roundMilliseconds);
  // The loops are separate, because a request to the API can hang while the quorum is lost.
  void repeat({ clock, log, signal, everyMilliseconds, failure }, async () => {
    if (members.ownRole() === 'refused') await key.erase();
    else if (serving.obstacle === null) await key.refresh(signal);
    access.update();
  });
  void repeat({ clock, log, signal, everyMilliseconds: roundMilliseconds, failure }, async () => {
    if (opening.now().millisecondsLeft > 0) await compareWithOthers(context, opening);
    await apply();
  });
  context.configChanges.listen(() => access.update(), signal);
  return {
    waitsFor: () => (key.value === null && !key.isDamaged && access.obstacle() === null ? noKey : null),
    problems: () => access.problems(),
    details: () => [access.status().text],
    methods: methods.serve({
      'remote-access.status': () => access.status(),
      'remote-access.open': ({ minutes }, call) => change(minutes, call).then(() => access.status()),
      'remote-access.close': (_params, call) => change(0, call).then(() => access.status()),
    }),
    calls: openingCalls.serve({
      'remote-access.compare': async (theirs) => {
        opening.adopt(theirs);
        if (opening.now().serial === theirs.serial) await apply();
        return opening.now();
      },
    }),
    stop: async (reason) => {
      access.stop();
      if (reason !== 'disabled') return;
      opening.set(0, '');
      await Promise.all([save(), key.erase()]);
    },
  };
}

export async function cleanUp(services: NodeServices, { deleteData }: { readonly deleteData: boolean }) {
  if (deleteData) await perform(clientOf(services), { kind: 'remove', ref: keyRef });
}

function refusalOf(access: Access, key: SiteKey, minutes: number): string | null {
  if (access.status().isAlwaysOpen)
    return 'Remote access is always open at this site. To limit it, change the addon’s setting: open=on-request';
  return minutes === 0 ? null : (access.obstacle() ?? (key.value === null ? noKey : null));
}

/** Open machines repeat this, so one that has missed a request learns of it when it returns. */
async function compareWithOthers(context: ComponentContext, opening: Opening): Promise<void> {
  const others = (context.members.known() ?? []).filter(
    ({ name, isOnline, isWitness }) => isOnline && !isWitness && name !== context.nodeName(),
  );
  const compare = async ({ name }: { readonly name: string }): Promise<void> => {
    const limit = timeoutSignal(callMilliseconds);
    opening.adopt(await openingCalls.send(context, name, 'remote-access.compare', opening.now(), limit));
  };
  await Promise.allSettled(others.map(compare));
}

function clientOf({ server }: Pick<NodeServices, 'server'>) {
  return componentClient(server, 'trivet-remote-access/1');
}
