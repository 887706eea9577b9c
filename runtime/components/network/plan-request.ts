/** Finds what `network.yaml` says about one machine. Pure. */
import { type NetworkFields, readSiteNetwork } from '../../config/machine/site-network.ts';
import { YamlFaultsError } from '../../config/yaml-faults.ts';
import { networkSecret } from './declaration.ts';

export interface PlannedRequest {
  /** Null if the machine must keep its network. */
  readonly fields: NetworkFields | null;
  readonly probes: readonly string[];
  /** All Wi-Fi settings of the file, to notice their change; null if it has none. */
  readonly siteWifi: unknown;
  /** Full sentences. */
  readonly fault: string | null;
}

/** @param members the names of all nodes */
export function planRequest(text: string, name: string, members: readonly string[]): PlannedRequest {
  const refuse = (why: string): PlannedRequest => {
    return { fields: null, probes: [], siteWifi: null, fault: `The network stays as it is. ${why}` };
  };
  if (text === '') return refuse(`The Secret needs the key ${networkSecret.key}.`);
  try {
    const { shared, machines, probes, sharesAddress } = readSiteNetwork(text, networkSecret.key);
    if (sharesAddress && members.length > 1)
      return refuse('All machines would get the same address: move fixed addresses below "machines".');
    const unknown = [...machines.keys()].find((one) => !members.includes(one));
    // The other machines would move to a network without the one that was meant.
    if (unknown !== undefined)
      return refuse(`The cluster has no machine "${unknown}": use ${members.join(', ')} in "machines".`);
    const wifi = [shared, ...machines.values()].flatMap((one) => one.wifi ?? []);
    return {
      fields: { ...shared, ...machines.get(name) },
      probes,
      siteWifi: wifi.length > 0 ? wifi : null,
      fault: null,
    };
  } catch (error) {
    if (!(error instanceof YamlFaultsError)) throw error;
    return refuse(`Correct ${error.message}`);
  }
}
