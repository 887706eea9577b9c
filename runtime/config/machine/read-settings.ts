/** Reads the text of a `machine.yaml`, and lists the systemd files that apply these settings. Pure. */

import { parseCheckedYaml, type UnknownFields } from '../checked-yaml.ts';
import { hasOnlyComments } from '../read-yaml.ts';
import type { FieldPath } from '../yaml-faults.ts';
import { type MachineSettings, machineSchema } from './machine-schema.ts';
import {
  machineSettingsPaths,
  networkFiles,
  type SettingsFile,
  setUpMarks,
  timeFiles,
} from './network-files.ts';
import type { Network } from './network-schema.ts';
import { proxyFiles } from './proxy.ts';
import { sysctlFiles } from './sysctls.ts';

export interface ReadSettings {
  readonly settings: MachineSettings;
  /** The fields as they are written, merged over the parameter `below`. */
  readonly written: Readonly<Record<string, unknown>>;
  /** Sentences with line numbers about fields that this version does not know. */
  readonly ignored: readonly string[];
  lineOf(path: FieldPath): number;
}

const noMap = 'the settings are a map of fields, such as "hostname: kitchen-1"';

/**
 * @param place the file's name in messages
 * @param below settings that the text overrides
 * @throws YamlFaultsError, whose message lists the faults
 */
export function readSettings(
  text: string,
  place: string,
  unknownFields: UnknownFields = 'refused',
  below: Readonly<Record<string, unknown>> = {},
): ReadSettings {
  if (hasOnlyComments(text))
    return { settings: machineSchema.parse(below), written: below, ignored: [], lineOf: () => 1 };
  const parsed = parseCheckedYaml(text, place, machineSchema, noMap, below, unknownFields);
  const { value: settings, written, ignored, lineOf } = parsed;
  return { settings, written, ignored, lineOf };
}

export function settingsFiles({
  network,
  setUp,
  time,
  proxy,
  kernel,
}: MachineSettings): readonly SettingsFile[] {
  return [
    ...machineNetworkFiles(network),
    ...(setUp === undefined ? [] : [{ path: setUpMarks.password, content: '' }]),
    ...timeFiles(time.servers, machineSettingsPaths),
    ...sysctlFiles(kernel?.sysctls, 'machine'),
    ...proxyFiles(proxy, network, 'machine'),
  ];
}

export function machineNetworkFiles(network: Network): readonly SettingsFile[] {
  // An empty list of Wi-Fi networks must not replace the networks of the image.
  const hasNetworks = (network.wifi?.networks ?? []).length > 0;
  return networkFiles(hasNetworks ? network : { ...network, wifi: undefined }, machineSettingsPaths);
}
