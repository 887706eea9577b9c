/** Reads the settings of the host's apt that depend on its network or its clock, if the host has apt. */

import { readFile } from 'node:fs/promises';
import type { SendOptions } from '../../../../runtime/base/http/send.ts';
import { isInstalled } from '../../../base/process/is-installed.ts';
import { run } from '../../../base/process/run.ts';

/** The options below `Acquire::`, with names in lower case, such as `http::proxy`. */
export type HostOptions = ReadonlyMap<string, string>;

export async function readHostOptions(): Promise<HostOptions> {
  return parseHostOptions(isInstalled('apt-config') ? (await run('apt-config', ['dump'])).stdout : '');
}

export function parseHostOptions(dump: string): HostOptions {
  const lines = [...dump.matchAll(/^Acquire::(\S+) "(.+)";$/gim)];
  return new Map(lines.map(([, name = '', value = '']) => [name.toLowerCase(), value]));
}

export function ignoresDates(options: HostOptions): boolean {
  return ['check-valid-until', 'check-date'].some((name) =>
    /^(false|no|off|0)$/i.test(options.get(name) ?? ''),
  );
}

/** As in apt, its own proxy comes before the variables, and HTTPS falls back to the settings of HTTP. */
export async function routeOf(
  options: HostOptions,
  url: URL,
): Promise<Pick<SendOptions, 'environment' | 'trust'>> {
  const get = (name: string) => options.get(`${url.protocol}:${name}`) ?? options.get(`http::${name}`);
  const detect = async (): Promise<string> => {
    const program = get('proxy-auto-detect') ?? get('proxyautodetect');
    return program === undefined ? '' : (await run(program, [url.origin])).stdout.trim();
  };
  const proxy = get(`proxy::${url.hostname}`) || (await detect()) || get('proxy');
  const variables = /^(direct|false)$/i.test(proxy ?? '')
    ? { NO_PROXY: '*' }
    : { HTTP_PROXY: proxy, HTTPS_PROXY: proxy };
  const authorities = get(`${url.hostname}::cainfo`) ?? get('cainfo');
  return {
    environment: { ...process.env, ...(proxy && variables) },
    trust: { also: authorities === undefined ? '' : await readFile(authorities, 'utf8') },
  };
}
