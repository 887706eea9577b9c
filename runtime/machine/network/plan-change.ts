/** Turns a request into a new `machine.yaml`, and decides whether a trial has kept the contact. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { isMap, parseDocument } from 'yaml';
import { type MachineSettings, machineFileName } from '../../config/machine/machine-schema.ts';
import type { Network } from '../../config/machine/network-schema.ts';
import { readSettings } from '../../config/machine/read-settings.ts';
import type { NetworkFields } from '../../config/machine/site-network.ts';
import type { NetworkRequest } from './network-state.ts';

/** The words of the script `observe-contact`, which explains them. */
export type Contact = ReadonlySet<'joined' | 'radio' | 'router' | 'member' | 'contact' | 'server'>;

/** @throws YamlFaultsError */
export function settingsIn(text: string): MachineSettings {
  return readSettings(text, machineFileName, 'ignored').settings;
}

/**
 * Returns only the fields that differ from the accepted request, so that a new name server does not undo a
 * password from the page.
 * @param usesWifi a machine that has only a cable takes no Wi-Fi settings from the other machines
 */
export function changedFields(
  accepted: NetworkRequest,
  request: NetworkRequest,
  usesWifi: boolean,
): NetworkFields {
  const [before, after] = [accepted, request].map(
    ({ fields, passedOn }): NetworkFields => (passedOn && usesWifi ? { ...fields, wifi: passedOn } : fields),
  );
  return Object.fromEntries(
    Object.entries(after!).filter(([name, value]) => !isDeepStrictEqual(before![name], value)),
  );
}

/** Replaces fields of the section `network`. Comments, and the fields of later versions, stay. */
export function withNetwork(text: string, fields: NetworkFields): string {
  const document = parseDocument(text.trimEnd());
  if (!isMap(document.contents)) document.contents = document.createNode({}) as never;
  // The section may be missing, empty or an alias.
  if (!isMap(document.get('network')))
    document.set('network', document.createNode(document.toJS().network ?? {}));
  for (const [name, value] of Object.entries(fields)) document.setIn(['network', name], value);
  // Quotes keep a password such as 00123456 or a country such as NO from being read as something else.
  return document.toString({ lineWidth: 0, defaultStringType: 'QUOTE_DOUBLE', defaultKeyType: 'PLAIN' });
}

/** The signs that a trial can demand, in the order in which their loss explains most. */
const losses = {
  joined: 'The machine could not join the Wi-Fi network. Check its name and password.',
  router: 'The router did not answer. Check the addresses.',
  contact: 'Nobody answered on the network. Check the cable and the addresses.',
  member: 'No other machine of the cluster answered. Check the addresses.',
  server:
    'The fleet’s bucket, or another server of "probes", could not be reached. Check the gateway and the name servers.',
} as const;
export type Sign = keyof typeof losses;

/**
 * A change must keep what the machine has, and gain contact if it has none. Returns null if the change must
 * wait, because a wrong name server could not be noticed while the probes are unreachable anyway.
 */
export function signsToKeep(
  before: Contact,
  change: { readonly next: Network; readonly changesWifi: boolean; readonly hasProbes: boolean },
): readonly Sign[] | null {
  if (!before.has('contact')) return ['contact'];
  const mayBringUplink = change.changesWifi && !before.has('joined');
  if (change.hasProbes && !before.has('server') && !mayBringUplink) return null;
  const demanded: Record<Sign, boolean> = {
    joined: before.has('joined') && Boolean(change.next.wifi?.networks.length),
    router: before.has('router'),
    contact: true,
    member: before.has('member'),
    server: change.hasProbes,
  };
  return (Object.keys(losses) as Sign[]).filter((sign) => demanded[sign]);
}

/** Returns full sentences; null if nothing is missing. */
export function explainLoss(demanded: readonly Sign[], now: Contact): string | null {
  const lost = demanded.find((sign) => !now.has(sign));
  return lost === undefined ? null : losses[lost];
}
