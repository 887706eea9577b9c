/**
 * The sections `network` and `time` of a recipe and of `machine.yaml`: addresses by DHCP or fixed, VLANs,
 * Wi-Fi, name servers and time servers.
 */
import { isIP, isIPv4 } from 'node:net';
import * as z from 'zod';

const interfaceName = z
  .string()
  .regex(/^[a-z][a-z0-9_.*-]{0,14}$/, 'must be the name of an interface, such as eth0 or eth*');
const address = z.string().refine((text) => isIP(text) !== 0, 'must be an IP address, such as 192.0.2.53');
const addressWithLength = z.string().refine(
  (text) => {
    const [host = '', length = ''] = text.split('/');
    return isIP(host) !== 0 && /^\d{1,3}$/.test(length) && Number(length) <= (isIPv4(host) ? 32 : 128);
  },
  { message: 'must be an address with a prefix length, such as 192.0.2.11/24' },
);
const hostName = z
  .string()
  .regex(/^[A-Za-z0-9]([A-Za-z0-9.:-]{0,252})$/, 'must be a host name or an IP address');

const addressing = {
  dhcp: z.boolean().default(true).describe('Whether to get an address by DHCP.'),
  addresses: z
    .array(addressWithLength)
    .default([])
    .describe('Fixed addresses with their prefix lengths, such as `192.0.2.11/24`.'),
  gateway: address
    .optional()
    .describe('The gateway. It may be outside of the network, as with a single address (/32).'),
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
    mac: z
      .string()
      .regex(/^([0-9a-f]{2}:){5}[0-9a-f]{2}$/i, 'must be a MAC address, such as 02:00:5e:00:53:01')
      .optional()
      .describe('The MAC address of the link.'),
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
        ssid: z
          .string()
          .refine(
            (text) => text !== '' && Buffer.byteLength(text) <= 32,
            'must be 1 to 32 bytes long (a letter with an accent counts twice)',
          )
          .describe('The name of the network.'),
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
  dns: z.array(address).default([]).describe('Name servers in addition to those from DHCP.'),
  wifi: wifiSchema.optional().describe('Wi-Fi, only on a Raspberry Pi.'),
});

export const timeSchema = z.strictObject({
  servers: z.array(hostName).default([]).describe('Time servers that replace Debian’s.'),
});

export type Network = z.infer<typeof networkSchema>;
