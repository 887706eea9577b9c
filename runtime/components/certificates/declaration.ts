/** Declares the addon `certificates`. */

import { validateCa } from '../../config/addons/validate-ca.ts';
import type { Addon } from '../declaration.ts';

export const certificates = {
  name: 'certificates',
  summary: 'Fill and renew the TLS Secrets of Ingresses and Gateways',
  data: 'the CA of the site, the ACME account, and the Secrets that it has filled',
  example: 'trivet enable certificates --set acmeServer=https://acme.example.net/directory',
  settings: {
    acmeServer: {
      default: '',
      meaning:
        'The directory URL of an ACME server. Setting it accepts that server’s terms. Without it, the CA of the site signs.',
      validate: (url: string) => {
        const { protocol, username, password } = URL.parse(url) ?? {};
        if (username || password) return 'must not contain a user or a password';
        return url === '' || protocol === 'https:'
          ? null
          : 'must be an https URL, such as https://acme.example.net/directory';
      },
    },
    acmeEmail: {
      default: '',
      meaning: 'The contact address of the ACME account.',
      validate: (text: string) => (/^([^\s@,]+@[^\s@,]+)?$/.test(text) ? null : 'must be an e-mail address'),
    },
    acmeCa: {
      default: '',
      meaning: 'The CA of a private ACME server, in PEM.',
      validate: validateCa('acmeCa'),
    },
    domains: {
      default: [],
      meaning:
        'Certificates are issued only for these domains and their subdomains. Without it, for all names.',
      validate: (all: readonly string[]) =>
        all.every((one) => /^[a-z0-9-]+(\.[a-z0-9-]+)*$/.test(one))
          ? null
          : 'must be domains in lower case, such as example.net,local',
    },
    machineNames: {
      default: 'refuse',
      choices: ['refuse', 'allow'],
      meaning:
        'Whether applications get certificates for IP addresses, for the names of the machines, and for wildcards such as `*.local`. With those, they can pose as the dashboard or the registry.',
    },
    days: {
      default: 365,
      range: [1, 800],
      meaning: 'How long a certificate from the CA of the site is valid.',
    },
  },
  memory: { mebibytes: 5, remark: '`ingress` enables it' },
  // HTTPS at the ingress needs no further command.
  enabledBy: 'ingress',
  hasMethods: true,
  problems: {
    CertificateFault: {
      help: 'A [certificate](certificates.md) cannot be issued, renewed or used. The message has the cause.',
    },
  },
} as const satisfies Addon;
