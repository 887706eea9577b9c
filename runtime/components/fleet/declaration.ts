/** Declares the addon `fleet`. */
import type { Addon, SettingsOf } from '../declaration.ts';

export type Labels = Readonly<Record<string, string>>;

/** A site's name has no dot, so that `NAME.` is a prefix of only this site's files. */
export const sitePattern = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
/** The key or the value of a label. It is also a part of a folder's name. */
export const labelPattern = /^[\p{L}\p{N}]([\p{L}\p{M}\p{N} ._-]{0,61}[\p{L}\p{M}\p{N}])?$/u;
export const labelRule =
  'up to 63 letters and digits, with spaces, dots, hyphens or underscores between them';
/** A P-256 public key, as in `operator.pub`. */
export const readerPattern = /^MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE[A-Za-z0-9+/]{86}==$/;

export const fleet = {
  name: 'fleet',
  summary: 'Report to a bucket, and follow the signed settings and requests in it',
  data: 'the site’s key, and its copy of the published settings and manifests',
  example: 'trivet enable fleet --set intervalSeconds=300',
  settings: {
    site: {
      default: '',
      meaning: 'The name of the site. The addon sets it from the site’s key.',
      validate: (text: string) => (text === '' || sitePattern.test(text) ? null : 'must be a site’s name'),
    },
    labels: {
      default: [],
      meaning: 'The site’s labels, each as `KEY=VALUE`. `trivet fleet apply` sets them from `fleet.json`.',
      validate: (labels: readonly string[]) =>
        labels.every(isLabel) ? null : `must each be KEY=VALUE, both of ${labelRule}`,
    },
    intervalSeconds: {
      default: 900,
      range: [5, 86_400],
      meaning: 'The longest time between two reports, and between two looks for settings and requests.',
    },
  },
  memory: { mebibytes: 8, remark: 'estimated' },
  problems: {
    ReportNotSent: {
      command: 'trivet addons',
      help: "The site cannot write to the fleet's bucket. Check the uplink and the site's key.",
    },
    OrdersNotRead: {
      command: 'trivet addons',
      help: "The site cannot read or trust the fleet's configuration or requests. The message has the cause.",
    },
    FleetImageLoading: {
      severity: 'info',
      help: "The site is downloading [an image from the fleet's bucket](fleet-applications.md#container-images). Its release waits for it.",
    },
    FleetImageMissing: {
      help: "[An image from the fleet's bucket](fleet-applications.md#container-images) cannot reach all nodes, so its release waits. The message has the remedy.",
    },
    FleetSettingRefused: {
      help: 'The cluster has refused a setting of the fleet. Correct it, and publish again.',
    },
    AwaitsBucket: {
      severity: 'critical',
      delaySeconds: 30,
      help: "A blank site [asks the fleet's bucket for its backups](fleet-replacement.md#a-blank-site-waits) before it starts the application. Check the uplink and the site's credential.",
      staff:
        'This machine needs the internet for its first start. Check its network cable and the router. If they work, call your support.',
    },
    AwaitsRestore: {
      severity: 'critical',
      help: 'The site is blank, but has backups. [Restore one](fleet-replacement.md#a-blank-site-waits), or let it start empty.',
      staff:
        'This machine is waiting for the saved data of this site. Leave it on and connected, and call your support.',
    },
    RestoringSite: {
      severity: 'critical',
      help: 'A [replacement](fleet-replacement.md) is downloading the backup of its site. It needs no command.',
      staff: 'This machine is fetching the saved data of this site. Leave it on and connected.',
    },
    TwinSite: {
      severity: 'critical',
      help: "Two clusters report with one site's key. Switch one off, or give it a key of its own.",
    },
  },
} as const satisfies Addon;

export function isLabel(text: string): boolean {
  const parts = text.split('=');
  return parts.length === 2 && parts.every((part) => labelPattern.test(part));
}

export function parseLabels(labels: readonly string[]): Labels {
  return Object.fromEntries(labels.map((label) => label.split('=')));
}

export function formatLabels(labels: Labels): string[] {
  return Object.entries(labels).map((label) => label.join('='));
}

/** Returns null unless the cluster is a site of a fleet. */
export function fleetSiteOf(config: {
  readonly addons: { readonly fleet?: SettingsOf<typeof fleet> };
}): { readonly name: string; readonly labels: Labels } | null {
  const own = config.addons.fleet;
  return own?.enabled && own.site !== '' ? { name: own.site, labels: parseLabels(own.labels) } : null;
}
