/**
 * Reads `network.yaml`, which changes the network of a site's running machines. It has Wi-Fi passwords, so a
 * cluster gets it as a Secret. Pure.
 */
import * as z from 'zod';
import { parseCheckedYaml } from '../checked-yaml.ts';
import { duplicates, networkConflicts } from './network-conflicts.ts';
import { networkSchema } from './network-schema.ts';

/** The fields of `network` in `machine.yaml` as they are written. Each one replaces that field as a whole. */
export type NetworkFields = Readonly<Record<string, unknown>>;

export interface SiteNetwork {
  /** For all machines. */
  readonly shared: NetworkFields;
  /** By the names of nodes. */
  readonly machines: ReadonlyMap<string, NetworkFields>;
  readonly probes: readonly string[];
  /** Whether `shared` has a fixed address, which suits only a site with one machine. */
  readonly sharesAddress: boolean;
}

const changeable = networkSchema.omit({ secondUplink: true });
type Changeable = z.infer<typeof changeable>;

export const siteNetworkSchema = changeable
  .extend({
    machines: z.array(changeable.extend({ name: z.string().min(1) })).default([]),
    probes: z
      .array(
        z
          .string()
          .refine(
            (text) => /^\S+:[1-9]\d*$/.test(text) && URL.parse(`tcp://${text}`)?.host === text,
            'must be HOST:PORT',
          ),
      )
      .max(8)
      .default([]),
  })
  .superRefine(({ machines, ...shared }, context) => {
    const conflicts = [
      ...networkConflicts(shared).map(({ path, message }) => ({ path: path.slice(1), message })),
      ...machines.flatMap((one, index) =>
        networkConflicts(one).map(({ path, message }) => ({
          path: ['machines', index, ...path.slice(1)],
          message,
        })),
      ),
      ...duplicates(
        machines.map(({ name }, index) => [name, ['machines', index, 'name']]),
        (name) => `${name} has an entry already`,
      ),
      ...duplicates(
        machines.flatMap((one, index) =>
          [...new Set(fixedAddresses(one))].map((address) => [address, ['machines', index]] as const),
        ),
        (address) => `an earlier machine has ${address} too`,
      ),
    ];
    for (const { path, message } of conflicts) context.addIssue({ code: 'custom', path: [...path], message });
  });

/** @throws YamlFaultsError, whose message has no password */
export function readSiteNetwork(text: string, file: string): SiteNetwork {
  const noMap = 'it must be a map of fields, such as "dns: [192.0.2.53]"';
  const { own, value } = parseCheckedYaml(text, file, siteNetworkSchema, noMap);
  const { machines = [], probes: _, ...shared } = own as { machines?: { name: string }[]; probes?: unknown };
  return {
    shared,
    machines: new Map(machines.map(({ name, ...fields }) => [name, fields])),
    probes: value.probes,
    sharesAddress: fixedAddresses(value).length > 0,
  };
}

function fixedAddresses({ interfaces, bonds }: Changeable): readonly string[] {
  return [...interfaces, ...bonds]
    .flatMap((link) => [link, ...link.vlans])
    .flatMap(({ addresses }) => addresses.map((address) => address.replace(/\/.*/, '')));
}
