/**
 * Collects the settings of a machine for `trivet flash`, from its options or from the user at the terminal.
 */

import { createInterface } from 'node:readline';
import type { Input } from '../../runtime/cli/words/command.ts';
import { BuildError } from '../base/build-error.ts';
import { type BootFiles, mayHaveWifi, readBootFiles } from '../media/flash/boot-files.ts';
import type { MachineValues } from '../media/flash/machine-values.ts';
import { type Ask, type AskedSettings, askSettings } from './ask-settings.ts';
import { askOnTerminal, isInteractive } from './terminal.ts';

/** The options as the user typed them. */
interface GivenSettings extends MachineValues {
  readonly cluster?: string;
  readonly secret?: string;
  readonly token?: string;
}

/** The options of `trivet flash` with settings for the machine. */
const settingNames: readonly (keyof GivenSettings)[] = [
  'cluster',
  'secret',
  'token',
  'name',
  'address',
  'gateway',
  'dns',
  'ntp',
  'wifi',
  'wifiPassword',
  'wifiCountry',
  'proxy',
  'proxyBypass',
];

/**
 * Asks for settings only if no option sets any, and the user can answer.
 * @param isInstaller an installer needs no questions
 * @param imageFile null if the image comes from standard input
 */
export async function collectBootFiles(
  input: Input,
  isInstaller: boolean,
  imageFile: string | null,
  signal: AbortSignal,
): Promise<BootFiles> {
  const [config, machine] = [input.text('config'), input.text('machine')];
  const given: GivenSettings = {
    ...Object.fromEntries(
      settingNames.map((name) => [name, input.text(name)]).filter(([, text]) => text !== undefined),
    ),
    ...(input.flag('witness') && { witness: 'yes' }),
  };
  const ask = (question: string, isHidden = false): Promise<string> =>
    askOnTerminal(question, signal, 'give the settings as options', isHidden);
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  const mayAsk = !isInstaller && !input.flag('yes') && !input.flag('json') && isInteractive();
  const isGiven = config !== undefined || machine !== undefined || Object.keys(given).length > 0;
  const settings =
    isGiven || !mayAsk
      ? await completeSecrets(given, mayAsk ? ask : null, imageFile === null)
      : await askSettings(ask, say, mayHaveWifi(imageFile));
  return readBootFiles({ config, machine, ...settings }, imageFile);
}

const secretNames = ['secret', 'token', 'wifiPassword'] as const;
/** `run-builder.ts` replaces a single hyphen by `/dev/stdin`. */
const standardInput = ['-', '/dev/stdin'];

/**
 * @param ask null if nobody can answer
 * @param isInputTaken whether the image is read from standard input
 * @throws BuildError `usage` if a secret is missing, or if options do not fit together
 */
async function completeSecrets(
  given: GivenSettings,
  ask: Ask | null,
  isInputTaken: boolean,
): Promise<AskedSettings> {
  const { cluster, secret, token, ...values } = await readInputs(given, isInputTaken);
  const { wifi, wifiPassword } = values;
  const needsPassword = wifi !== undefined && wifiPassword === undefined;
  return {
    values: needsPassword ? { ...values, wifiPassword: await askPassword(wifi, ask) } : values,
    cluster:
      cluster === undefined
        ? null
        : {
            name: cluster,
            ...(token === undefined ? { secret: secret ?? (await askSecret(cluster, ask)) } : { token }),
          },
  };
}

/** If a value is "-", replaces it by the first line of standard input. */
async function readInputs(given: GivenSettings, isInputTaken: boolean): Promise<GivenSettings> {
  const [name, another] = secretNames.filter((one) => standardInput.includes(given[one] ?? ''));
  if (name === undefined) return given;
  if (another !== undefined || isInputTaken)
    throw new BuildError('usage', 'Only one value can come from standard input ("-").');
  for await (const line of createInterface({ input: process.stdin })) return { ...given, [name]: line };
  throw new BuildError('usage', 'Standard input is empty: it must have the secret in its first line.');
}

async function askPassword(wifi: string, ask: Ask | null): Promise<string> {
  if (ask !== null) return ask(`Password of the Wi-Fi network "${wifi}" (empty: it has none): `, true);
  throw new BuildError(
    'usage',
    '--wifi needs --wifi-password: "-" reads the password from standard input, and "" is for a network without one.',
  );
}

async function askSecret(cluster: string, ask: Ask | null): Promise<string> {
  if (ask !== null) return ask(`Secret of the cluster "${cluster}": `, true);
  throw new BuildError('usage', '--cluster needs --secret or --token: "-" reads it from standard input.');
}
