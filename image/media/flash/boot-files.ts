/**
 * Reads and checks the files for a machine's boot partition: its configuration (`trivet.yaml`) and its own
 * settings (`machine.yaml`), from files or from the options of `trivet flash`.
 */

import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import { parse, stringify } from 'yaml';
import { parseSiteKey } from '../../../runtime/components/fleet/format/site-key.ts';
import { type MachineSettings, machineFileName } from '../../../runtime/config/machine/machine-schema.ts';
import { readSettings } from '../../../runtime/config/machine/read-settings.ts';
import { recipeLineFor } from '../../../runtime/config/machine/uplink-files.ts';
import { checkPartialConfig } from '../../../runtime/config/partial.ts';
import { YamlFaultsError } from '../../../runtime/config/yaml-faults.ts';
import { BuildError } from '../../base/build-error.ts';
import { readInput } from '../../builder/recipe/read-input.ts';
import { type RecipeBeside, readRecipeBeside } from '../../builder/recipe/recipe-beside.ts';
import type { BootFile } from './boot-config.ts';
import { findValueFault, type MachineValues, machineFields } from './machine-values.ts';

export interface BootFileOptions {
  /** The path of a configuration, or of a folder with `trivet.yaml` and perhaps `machine.yaml`. */
  readonly config: string | undefined;
  /** The path of a file with the settings of the machine. `values` override it. */
  readonly machine: string | undefined;
  readonly values: MachineValues;
  /** The fields of the section `cluster`; null to use those of the image or of `config`. */
  readonly cluster: Readonly<Record<string, string>> | null;
}

export interface BootFiles {
  readonly files: readonly BootFile[];
  /** Full sentences. */
  readonly warnings: readonly string[];
}

const configName = 'trivet.yaml';

/**
 * @param imageFile the image's path; null for an image from a pipe
 * @throws BuildError if a file has a fault, or if the image cannot use the settings
 */
export async function readBootFiles(options: BootFileOptions, imageFile: string | null): Promise<BootFiles> {
  const { config, machine, bundled, isBundle } = findFiles(options);
  const recipe = readRecipeBeside(imageFile);
  const configFile =
    options.cluster === null ? await readConfig(config) : clusterFile(options.cluster, recipe);
  const machineFile = await readMachine(machine, options.values, recipe, await readSetUp(bundled));
  const beside = config === undefined ? '' : path.join(path.dirname(config), machineFileName);
  const isForgotten = machineFile === null && !isBundle && path.basename(config ?? '') === configName;
  const found = [configFile, machineFile].filter((one) => one !== null);
  return {
    files: found.map(({ file }) => file),
    warnings: [
      ...found.flatMap(({ warnings }) => warnings),
      ...(isForgotten && existsSync(beside)
        ? [
            `${beside} is not written. To write both files, name their folder: --config ${path.dirname(beside)}`,
          ]
        : []),
    ],
  };
}

function findFiles({ config, machine }: BootFileOptions) {
  if (config === undefined || !statSync(config, { throwIfNoEntry: false })?.isDirectory())
    return { config, machine, bundled: undefined, isBundle: false };
  const beside = path.join(config, machineFileName);
  const found = existsSync(beside) ? beside : undefined;
  return {
    config: path.join(config, configName),
    machine: machine ?? found,
    bundled: machine && found,
    isBundle: true,
  };
}

interface CheckedFile {
  readonly file: BootFile;
  readonly warnings: readonly string[];
}

async function readConfig(file: string | undefined): Promise<CheckedFile | null> {
  if (file === undefined) return null;
  const text = await readInput(file, { what: 'The configuration', code: 'recipe', from: '.' });
  const ignored = explained(() => checkPartialConfig(text, file, 'ignored'));
  const warnings = ignored.map(
    (field) => `${field}${field.endsWith('?') ? '' : '.'} A device ignores this field.`,
  );
  const awaitsRestore = parseSiteKey(String(parse(text)?.cluster?.siteKey))?.awaits !== undefined;
  return { file: { name: configName, text, source: file, awaitsRestore }, warnings };
}

function clusterFile(cluster: Readonly<Record<string, string>>, recipe: RecipeBeside | null): CheckedFile {
  if (cluster.token !== undefined && recipe?.cluster?.secret !== undefined)
    throw new BuildError(
      'recipe',
      'The image has the secret of a cluster, and a machine with a secret cannot use a token: use an image without a cluster, such as that of recipes/factory.yaml.',
    );
  const text = stringify({ cluster }, { lineWidth: 0 });
  explained(() => checkPartialConfig(text, '--cluster'));
  return { file: { name: configName, text, source: 'The name of the cluster' }, warnings: [] };
}

/** The password on a device's label must work also if `--machine` replaces the file of its bundle. */
async function readSetUp(file: string | undefined): Promise<MachineSettings['setUp']> {
  if (!file) return undefined;
  const text = await readInput(file, { what: 'The bundle’s file', code: 'recipe', from: '.' });
  return explained(() => readSettings(text, file, 'ignored')).settings.setUp;
}

async function readMachine(
  file: string | undefined,
  values: MachineValues,
  recipe: RecipeBeside | null,
  setUp: MachineSettings['setUp'],
): Promise<CheckedFile | null> {
  const given = fieldsOf(values);
  const fields = setUp ? { ...given, setUp } : given;
  if (file === undefined && fields === null) return null;
  const input = { what: 'The file with the settings of the machine', code: 'recipe', from: '.' } as const;
  const text = file === undefined ? '' : await readInput(file, input);
  const written = explained(() => readSettings(text, file ?? '', 'ignored'));
  const merged =
    fields === null
      ? written
      : explained(() => readSettings(JSON.stringify(fields), 'options', 'refused', written.written));
  checkWifi(merged.settings, recipe);
  checkUplink(merged.settings, recipe);
  const warnings = written.ignored.map(
    (field) => `${field}${field.endsWith('?') ? '' : '.'} A device ignores it.`,
  );
  const whole = fields === null ? text : stringify(merged.written, { lineWidth: 0 });
  const source = file ?? 'The file with the settings of this machine';
  return { file: { name: machineFileName, text: whole, source }, warnings };
}

/** Returns null if there are no values. */
function fieldsOf(values: MachineValues): Readonly<Record<string, unknown>> | null {
  const fault = findValueFault(values);
  if (fault !== null) {
    const option = fault.name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    throw new BuildError('usage', `--${option}: ${fault.message}.`);
  }
  const fields = machineFields(values);
  return Object.keys(fields).length === 0 ? null : fields;
}

/** Calls `read`, and turns a validation failure into an error for the user. */
function explained<Value>(read: () => Value): Value {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof YamlFaultsError)) throw error;
    const heading = error.count === 1 ? '' : `The configuration has ${error.count} faults:\n`;
    throw new BuildError('recipe', heading + error.message);
  }
}

function checkWifi({ network }: MachineSettings, recipe: RecipeBeside | null): void {
  const [first] = network.wifi?.networks ?? [];
  if (first === undefined || recipe === null || recipe.network?.wifi !== undefined) return;
  throw new BuildError(
    'recipe',
    `This image has no driver and no program for Wi-Fi, so the machine could not join "${first.ssid}". Add "network: { wifi: {} }" to the recipe and build the image again.`,
  );
}

function checkUplink({ network }: MachineSettings, recipe: RecipeBeside | null): void {
  const link = network.secondUplink?.link;
  const included = recipe?.network?.secondUplink;
  if (link === undefined || recipe === null || (link === 'modem' ? included?.modem : included)) return;
  throw new BuildError(
    'recipe',
    `This image lacks the programs for network.secondUplink. Add ${recipeLineFor(link)} to the recipe and build the image again.`,
  );
}

/** Whether the image supports Wi-Fi, judging by the files beside the image. */
export function mayHaveWifi(imageFile: string | null): boolean {
  const recipe = readRecipeBeside(imageFile);
  return recipe === null || recipe.network?.wifi !== undefined;
}
