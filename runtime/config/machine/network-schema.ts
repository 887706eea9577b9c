/**
 * The sections `network` and `time` of a recipe and of `machine.yaml`: addresses by DHCP or fixed, VLANs,
 * bonds, routes, Wi-Fi, name servers and time servers.
 */

import { isIP, isIPv4 } from 'node:net';
import * as z from 'zod';
import { uplinkSchema } from './uplink-schema.ts';

const interfaceName = z
  .string()
  .regex(/^[a-z][a-z0-9_.*-]{0,14}$/, 'must be the name of an interface, such as eth0 or eth*');
const address = z.string().refine((text) => isIP(text) !== 0, 'must be an IP address, such as 192.0.2.53');
const addressWithLength = z
  .string()
  .refine(hasPrefixLength, 'must be an address with a prefix length, such as 192.0.2.11/24');
const hostName = z
  .string()
  .regex(/^[A-Za-z0-9]([A-Za-z0-9.:-]{0,252})$/, 'must be a host name or an IP address');

const macPattern = /^([0-9a-f]{2}:){5}[0-9a-f]{2}$/i;
const macAddress = z.string().regex(macPattern, 'must be a MAC address, such as 02:00:5e:00:53:01');

const routeSchema = z.strictObject({
  to: z
    .string()
    .refine(hasPrefixLength, 'must be a network with a prefix length, such as 198.51.100.0/24 or 0.0.0.0/0')
    .describe('The destination, such as `198.51.100.0/24`.'),
  via: address.optional().describe('The router. Leave it out if the destination is on the link itself.'),
  metric: z
    .int()
    .min(0)
    .max(4_294_967_295)
    .optional()
    .describe('Among routes to one destination, the lowest metric wins. Routes from DHCP have 1024.'),
});

const addressing = {
  dhcp: z.boolean().default(true).describe('Whether to get an address by DHCP.'),
  addresses: z
    .array(addressWithLength)
    .default([])
    .describe('Fixed addresses with their prefix lengths, such as `192.0.2.11/24`.'),
  gateway: address
    .optional()
    .describe('The gateway. It may be outside of the network, as with a single address (/32).'),
  routes: z.array(routeSchema).max(100).default([]).describe('Static routes.'),
  // Below 1280, the kernel switches off IPv6 on the link.
  mtu: z
    .int()
    .min(1280)
    .max(65_535)
    .optional()
    .describe('The largest packet in bytes. It overrides the value from DHCP.'),
};

const vlanSchema = z.strictObject({
  id: z.int().min(1).max(4094).describe('The number of the VLAN.'),
  ...addressing,
});

const interfaceSchema = z
  .strictObject({
    name: interfaceName
      .optional()
      .describe('The name of the link, such as `eth0` or `eth*`. Give either this or `mac`.'),
    mac: macAddress.optional().describe('The MAC address of the link.'),
    ...addressing,
    vlans: z.array(vlanSchema).default([]).describe('VLANs on this link.'),
  })
  .refine((link) => (link.name === undefined) !== (link.mac === undefined), {
    message: 'needs either "name" or "mac", to identify the link',
  })
  .refine((link) => link.vlans.length === 0 || (link.name !== undefined && !link.name.includes('*')), {
    path: ['vlans'],
    message: 'need a link with a full name, without *, such as "name: eth0"',
  });

const bondSchema = z.strictObject({
  name: z
    .string()
    .regex(/^bond\d{1,2}$/, 'must be "bond" and a number, such as bond0')
    .describe('The name, such as `bond0`.'),
  links: z
    .array(z.string())
    .min(1)
    .max(16)
    .refine(
      (links) =>
        [/^(?!bond)[a-z][a-z0-9_-]{0,14}$/, macPattern].some((form) =>
          links.every((link) => form.test(link)),
        ),
      'must be either full names of network cards, such as [eth0, eth1], or their MAC addresses',
    )
    .describe('The network cards, either all by name or all by MAC address.'),
  mode: z
    .enum(['active-backup', '802.3ad'])
    .default('active-backup')
    .describe(
      '`active-backup` works with any switch. `802.3ad` uses all links, and needs LACP on the switch.',
    ),
  mac: macAddress
    .optional()
    .describe('The MAC address of the bond. By default, it is derived from the machine’s ID.'),
  ...addressing,
  vlans: z.array(vlanSchema).default([]).describe('VLANs on this bond.'),
});

const ssid = z
  .string()
  .refine(
    (text) => text !== '' && Buffer.byteLength(text) <= 32,
    'must be 1 to 32 bytes long (a letter with an accent counts twice)',
  );

const wifiSchema = z.strictObject({
  country: z
    .string()
    .regex(/^[A-Z]{2}$/, 'must be the two capital letters of a country, such as DE')
    .optional()
    .describe(
      'The country, such as `DE`. It decides which radio channels may be used. If it is not set, only the channels that all countries allow are used.',
    ),
  networks: z
    .array(
      z.strictObject({
        ssid: ssid.describe('The name of the network.'),
        password: z
          .string()
          .regex(
            /^([\x20-\x7e]{8,63}|[0-9a-fA-F]{64})$/,
            'must be 8 to 63 printable ASCII characters, or a key of 64 hexadecimal digits',
          )
          .optional()
          .describe('The password. Leave it out for an open network.'),
      }),
    )
    .default([])
    .describe(
      'The networks that the machine may join. If the list is left out, the image can still use Wi-Fi: name the networks in `machine.yaml` on the boot partition.',
    ),
});

export const networkSchema = z.strictObject({
  interfaces: z
    .array(interfaceSchema)
    .default([])
    .describe('Settings for individual links. Links that are not listed here get an address by DHCP.'),
  bonds: z.array(bondSchema).max(16).default([]).describe('Groups of network cards that act as one link.'),
  dns: z.array(address).default([]).describe('Name servers in addition to those from DHCP.'),
  wifi: wifiSchema.optional().describe('Wi-Fi. In a recipe, `{}` adds its programs and drivers.'),
  secondUplink: uplinkSchema
    .optional()
    .describe('A link that takes over when the site’s way to the internet fails.'),
});

export const setUpSchema = z.strictObject({
  ssid: ssid.optional().describe('The name of the set-up network. Default: `setup-` and the host name.'),
  password: z
    .string()
    .regex(/^[\x21-\x7e]{12,63}$/, 'must be 12 to 63 printable ASCII characters, without spaces')
    .describe('The password of the set-up network and of the page.'),
});

export const timeSchema = z.strictObject({
  servers: z.array(hostName).default([]).describe('Time servers that replace Debian’s.'),
});

export type Network = z.infer<typeof networkSchema>;
export type Bond = Network['bonds'][number];
/** The settings that network cards, bonds and VLANs share. */
export type Addressing = Pick<Bond, keyof typeof addressing>;

function hasPrefixLength(text: string): boolean {
  const [, host = '', length] = /^([^/]*)\/(\d{1,3})$/.exec(text) ?? [];
  return isIP(host) !== 0 && Number(length) <= (isIPv4(host) ? 32 : 128);
}
