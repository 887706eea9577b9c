/** Finds the receivers in the settings and in the Secrets that they name. Pure. */
import { hash } from 'node:crypto';
import type { AlertSettings } from './alert.ts';
import { secretNameIn, type UrlSetting, urlSettings, validateUrl } from './declaration.ts';

export interface Receiver {
  readonly kind: UrlSetting;
  /** Changes with the setting, so that a new receiver gets the alerts that are firing. */
  readonly id: string;
  /** Only its host may be shown. */
  readonly url: URL;
}

export interface Receivers {
  readonly usable: readonly Receiver[];
  /** Full sentences about the others. */
  readonly faults: readonly string[];
}

/** @param secrets the values from the Secrets, by the name of the setting */
export function findReceivers(settings: AlertSettings, secrets: ReadonlyMap<string, string>): Receivers {
  const found = urlSettings
    .filter((kind) => settings[kind] !== '')
    .map((kind) => findReceiver(kind, settings, secrets.get(kind)));
  if (settings.smtp === '' && settings.emailTo.length > 0)
    found.push('Alerts by e-mail need a server: trivet enable alerts --set smtp=smtp://HOST:PORT');
  if (found.length === 0) found.push('Alerts have no receiver: trivet enable alerts --set webhook=URL');
  return {
    usable: found.filter((one) => typeof one !== 'string'),
    faults: found.filter((one) => typeof one === 'string'),
  };
}

function findReceiver(kind: UrlSetting, settings: AlertSettings, stored?: string): Receiver | string {
  if (kind === 'smtp' && settings.emailTo.length === 0)
    return 'Alerts by e-mail need an address: trivet enable alerts --set emailTo=ADDRESS';
  const secret = secretNameIn(settings[kind]);
  const text = secret === null ? settings[kind] : stored?.trim();
  if (!text)
    return `Alerts need the key ${kind} in the Secret ${secret}: kubectl -n kube-system create secret generic ${secret} --from-literal=${kind}=URL`;
  const problem = validateUrl(kind, text);
  if (problem !== null) return `The key ${kind} of the Secret kube-system/${secret} ${problem}.`;
  const target = [settings[kind], kind === 'smtp' ? settings.emailTo : []].join();
  return { kind, id: `${kind}-${hash('sha256', target).slice(0, 8)}`, url: new URL(text) };
}

/** The beginning of the warning about a receiver that fails. */
export function unreachable({ kind, url }: Receiver): string {
  return `Alerts do not reach ${kind} at ${url.host}`;
}
