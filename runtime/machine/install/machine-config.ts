/** Writes the configuration of an installed machine from the options of `trivet install`. Pure. */

import { parse, stringify } from 'yaml';
import { mergeOver } from '../../config/checked-yaml.ts';
import { checkPartialConfig } from '../../config/partial.ts';
import type { WantedRanges } from '../../config/ranges-schema.ts';

export interface ConfigOptions {
  readonly cluster: string | undefined;
  /** The cluster's secret. If it is missing, `token` is used. */
  readonly secret: string | undefined;
  readonly token: string | undefined;
  readonly name: string | undefined;
  /** Addresses of members, in addition to those that are discovered on the local network. */
  readonly addresses: readonly string[];
  /** Public keys of operators, as in `operator.pub`. */
  readonly operators: readonly string[];
  /** How many machines start the cluster together. */
  readonly expect: number | undefined;
  readonly witness?: boolean | undefined;
}

/**
 * Returns the text of `trivet.yaml`.
 * @throws YamlFaultsError if an option has an invalid value
 */
export function writeConfig(options: ConfigOptions): string {
  const { cluster, secret, token, name, addresses, operators, expect, witness } = options;
  const proof = secret === undefined ? { token } : { secret };
  const settings = {
    // The recipe of a package may name the cluster.
    ...(cluster === undefined
      ? expect !== undefined && { cluster: { expect } }
      : { cluster: { name: cluster, ...proof, ...(expect === undefined ? {} : { expect }) } }),
    ...(name === undefined && !witness ? {} : { node: { name, ...(witness && { witness }) } }),
    ...(addresses.length === 0 ? {} : { discovery: { addresses } }),
    ...(operators.length === 0 ? {} : { operators: operators.map(nameOperator) }),
  };
  const text = Object.keys(settings).length === 0 ? '' : stringify(settings, { lineWidth: 0 });
  if (text !== '') checkPartialConfig(text, 'the options');
  return `# The configuration of this machine. After a change: systemctl restart trivet\n${text}`;
}

/** Names the operators `operator`, `operator-2` and so on. */
function nameOperator(key: string, index: number): { readonly name: string; readonly key: string } {
  return { name: index === 0 ? 'operator' : `operator-${index + 1}`, key: key.trim() };
}

/** Reads the settings that matter for the installation from a valid configuration, and that of a recipe. */
export function readConfigFacts(text: string, recipeConfig = '{}') {
  const config = mergeOver(parse(recipeConfig), parse(text) ?? {}) as {
    readonly cluster?: { readonly network?: WantedRanges };
    readonly peers?: { readonly port?: number };
    readonly api?: { readonly port?: number; readonly metricsPort?: number; readonly enabled?: boolean };
    readonly node?: { readonly containers?: string; readonly witness?: boolean };
  };
  const api = config.api?.enabled === false ? [] : [config.api?.port ?? 6443];
  return {
    /** The TCP ports on which the node will listen. */
    ports: [config.peers?.port ?? 7443, ...api].filter((port) => port !== 0),
    /** 0 for none. The node also works if another program has this port. */
    metricsPort: api.length === 0 ? 0 : (config.api?.metricsPort ?? 10_250),
    ...(config.cluster?.network && { ranges: config.cluster.network }),
    containers: config.node?.containers !== 'off' && !config.node?.witness,
    ...(config.node?.witness && { isWitness: true }),
    /** Whether the configuration names a cluster. */
    hasCluster: config.cluster !== undefined,
  };
}
