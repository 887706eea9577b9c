/**
 * Writes the setting `registries` as containerd's files `HOST/hosts.toml`. containerd reads them for each
 * pull, so a change needs no restart.
 */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent, writeFileDurably } from '../../../base/files/durable.ts';
import { anyRegistry, type Registry } from '../../../config/registries-schema.ts';
import { endpointsOf } from './endpoints.ts';

const hostsName = 'hosts.toml';
/** Only directories whose file begins with this line are removed, because pods may write such files too. */
const mark = '# Written by Trivet from the setting "registries".';

export function writeHostsFiles(directory: string, registries: readonly Registry[]): void {
  mkdirSync(directory, { recursive: true });
  const wanted = new Map(registries.map(({ host }) => [host === anyRegistry ? '_default' : host, host]));
  for (const [name, host] of wanted) {
    mkdirSync(path.join(directory, name), { recursive: true });
    for (const [file, text] of planHostFiles(registries, host)) {
      const target = path.join(directory, name, file);
      if (readTextIfPresent(target) !== text) writeFileDurably(target, text);
    }
  }
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const target = path.join(directory, entry.name);
    if (!entry.isDirectory() || wanted.has(entry.name)) continue;
    if (readTextIfPresent(path.join(target, hostsName))?.startsWith(mark))
      rmSync(target, { recursive: true });
  }
}

/** Returns the texts by their file names. Certificates come before the file that names them. */
function planHostFiles(registries: readonly Registry[], host: string): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  const tables = endpointsOf(registries, host).map((endpoint) => {
    const lines = ['capabilities = ["pull", "resolve"]', 'override_path = true'];
    if (endpoint.ca !== undefined) {
      files.set(`${endpoint.host}.pem`, endpoint.ca);
      lines.push(`ca = ${JSON.stringify(`${endpoint.host}.pem`)}`);
    }
    return { host: endpoint.host, url: JSON.stringify(`${endpoint.origin}/v2${endpoint.prefix}`), lines };
  });
  // containerd tries `server` last. Without this key, it uses the registry in the name of the image.
  const last = tables.pop();
  const server =
    last === undefined || last.host === anyRegistry ? [] : [`server = ${last.url}`, ...last.lines];
  const mirrors = tables.flatMap(({ url, lines }) => [`[host.${url}]`, ...lines]);
  return files.set(hostsName, [mark, ...server, '[host]', ...mirrors, ''].join('\n'));
}
