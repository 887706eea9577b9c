/** Records with whom this node's pods talk, but only while a release's trial asks for it. */
import { timeOf } from '../../base/clock.ts';
import { askHelper } from '../../base/helper.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { contactCalls, recordingMilliseconds } from './calls.ts';

export function start({ config, client, clock, nodeName }: ComponentContext): RunningComponent {
  const rules = () => import('./contact-rules.ts');
  const nft = async (input: string): Promise<string> =>
    (await askHelper({ operation: 'nft', input }, config().containers.helper)).text ?? '';
  /** The UIDs of the pods that were here before the rules; null while nothing is recorded. */
  let earlier: Promise<ReadonlySet<string | undefined>> | null = null;
  let since = '';
  let cancelEnd = () => {};
  const begin = async () => {
    await nft((await rules()).contactRules);
    since = timeOf(clock.wallNow());
    const fieldSelector = `spec.nodeName=${nodeName()}`;
    const { items } = await client.list({
      ...resources.pods,
      namespace: '',
      fieldSelector,
      metadataOnly: true,
    });
    return new Set(items.map(({ metadata }) => metadata.uid));
  };
  const end = async (): Promise<void> => {
    cancelEnd();
    if (earlier === null) return;
    earlier = null;
    await nft((await rules()).noContactRules).catch(() => {});
  };
  return {
    calls: contactCalls.serve({
      'contacts.record': async () => {
        cancelEnd();
        cancelEnd = clock.after(recordingMilliseconds, () => void end());
        earlier ??= begin();
        await earlier.catch(end);
      },
      'contacts.read': async ({ uid, startTime, addresses, isProbed }) => {
        if (earlier === null || (await earlier).has(uid) || addresses.length === 0) return null;
        // A pod can also have come and gone before.
        if (startTime < since) return null;
        // A firewall's reload can remove the table. The next request then begins a new record.
        return await (await rules())
          .readContacts(nft, addresses, isProbed)
          .catch(() => end().then(() => null));
      },
    }),
    stop: end,
  };
}
