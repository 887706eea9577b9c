/** Gives each YAML example to the product's reader for its kind. README.md lists the kinds. */

import assert from 'node:assert/strict';
import { isMap, parse, parseDocument } from 'yaml';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { parseCheckedYaml } from '../../../runtime/config/checked-yaml.ts';
import { readUserData } from '../../../runtime/config/collect/user-data.ts';
import { machineSchema } from '../../../runtime/config/machine/machine-schema.ts';
import { readSiteNetwork } from '../../../runtime/config/machine/site-network.ts';
import { checkPartialConfig } from '../../../runtime/config/partial.ts';
import { openApi } from '../../builder/application/check-manifests.ts';
import type { DryApi } from '../../builder/application/dry-api.ts';
import { parseRecipe } from '../../builder/recipe/parse.ts';
import { settingsTemplate } from '../../fleet/sites/read-settings.ts';
import { applicationFor } from '../../fleet/sites/render/read-application.ts';
import { valuesIn } from '../../fleet/sites/render/read-file.ts';
import { substitute } from '../../fleet/sites/render/substitute.ts';
import { checkObjects, completeObject } from './check-objects.ts';
import type { Code } from './read-code.ts';
import { sampleSite } from './sample-objects.ts';

/** The first line of an example for another program, whose schema the repository lacks. */
export const foreignExample = /^# For .*/;

const name = 'example';

/** Each reader throws if it refuses the text. */
const readers: readonly (readonly [firstLine: RegExp, read: (text: string) => unknown])[] = [
  [/^# In the recipe\b/, readRecipeFields],
  [/^# trivet\.yaml\n/, (text) => checkPartialConfig(text, name)],
  [/^# machine\.yaml\n/, (text) => parseCheckedYaml(text, name, machineSchema, 'it must be a map')],
  [/^#cloud-config\n/, readCloudConfig],
  [/^# settings\.yaml\n/, (text) => settingsTemplate(text, name)(sampleSite)],
  [
    /^# network\.yaml\n/,
    (text) =>
      readSiteNetwork(
        JSON.stringify(
          substitute(parse(text), { ...sampleSite, values: { wifiPassword: 'a password' } }, () => name),
        ),
        name,
      ),
  ],
  [/^# application\.yaml\n/, readFleetApplication],
  [foreignExample, (text) => parse(text)],
];

/** Returns the YAML blocks, also those whose fence names no language, and here-documents for YAML files. */
export function findExamples(code: readonly Code[]): Code[] {
  return code.flatMap((one) => {
    if (/^ya?ml\b/i.test(one.language ?? '') || (one.language === '' && isYamlMap(one.text))) return [one];
    return [...one.text.matchAll(/(\w+)\.ya?ml <<'?(\w+)'?\n(.*?)^\2$/gms)].map(([, file, , text = '']) => {
      const firstLine = file === 'compose' ? '# For Compose' : '# In the recipe';
      return { ...one, text: text.startsWith('apiVersion:') ? text : `${firstLine}\n${text}` };
    });
  });
}

/** Returns one sentence for each fault. */
export async function checkExamples(examples: readonly Code[]): Promise<string[]> {
  const api = await openApi({ fault: assert.fail });
  assert(api);
  const faults: string[] = [];
  for (const { location, text } of examples) {
    const found = await checkExample(text, api).catch((error: unknown) => [messageOf(error)]);
    faults.push(...found.map((fault) => `${location}: ${fault}`));
  }
  return faults;
}

async function checkExample(text: string, api: DryApi): Promise<string[]> {
  if (text.startsWith('apiVersion:')) return checkObjects(text, api);
  const [, field, kind] = /^# In the (spec|metadata) of an? (\w+)\n/.exec(text) ?? [];
  if (field && kind) return checkObjects(JSON.stringify(completeObject(kind, { [field]: parse(text) })), api);
  const [, read] = readers.find(([firstLine]) => firstLine.test(text)) ?? [];
  assert(read, 'the first line must say where this YAML belongs: see image/dev/manual/README.md');
  read(text);
  return [];
}

function isYamlMap(text: string): boolean {
  const { contents, errors } = parseDocument(text.split('\n---\n')[0]!);
  return errors.length === 0 && isMap(contents) && /^(#.*\n)*[\w./-]+:( \S|\n)/.test(text);
}

function readRecipeFields(text: string): void {
  const platform = /^board:/m.test(text)
    ? { architecture: 'arm64', target: 'raspberry-pi' }
    : { architecture: 'x86_64', target: 'generic' };
  const cluster = { name, secret: '5d8e1f0b7a3c4e6f9a2b1c0d8e7f6a5b' };
  parseRecipe(text, name, { name, cluster, ...platform });
}

function readCloudConfig(text: string): void {
  const data = readUserData(Buffer.from(text));
  assert(data.kind === 'configuration', 'the user data has no valid map "trivet"');
  checkPartialConfig(data.text, name);
}

function readFleetApplication(text: string): void {
  const file = { name, text, documents: [{ text, linesBefore: 0 }], isEncrypted: false };
  applicationFor({ file, fields: valuesIn(file), valuesFiles: [] }, sampleSite);
}
