/** Asks the pages that a release's rules name. A check never leaves the site, so it needs no uplink. */

import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { httpRequest, httpsRequest } from '../../../base/host/http.ts';
import { timeoutSignal } from '../../../base/host/time.ts';
import { portOf } from '../../../base/http/url-parts.ts';
import { type Problem, problemOf } from '../../../base/problems/problem.ts';
import { type HttpCheck, serviceIn } from '../../../config/release-schema.ts';
import type { Server } from '../../component.ts';
import { reasonOf } from '../apply/object-applier.ts';
import { type Page, readPage } from './read-page.ts';

const limitMilliseconds = 10_000;
const maxBodyBytes = 64 * 1024;

/** Returns a problem for each check that fails. */
export async function runChecks(server: Server, checks: readonly HttpCheck[]): Promise<readonly Problem[]> {
  const results = checks.map(async (check) => {
    const url = new URL(check.url);
    const signal = timeoutSignal(limitMilliseconds);
    const advice = await ask(server, url, signal).then(
      (page) => explainPage(check, page),
      (error: unknown) =>
        signal.aborted
          ? `It does not answer within ${limitMilliseconds / 1000} seconds.`
          : `It cannot be reached (${reasonOf(error)}).`,
    );
    // The query is left out, because it may have a token.
    const name = url.origin + url.pathname;
    // The path tells the checks of one host apart, and `problemOf` would remove it from a whole URL.
    const title = `The check of ${url.pathname} at ${url.origin} fails.`;
    return advice ? problemOf('CheckFailed', `Check ${name}`, { title, advice }) : [];
  });
  return (await Promise.all(results)).flat();
}

function explainPage({ status, contains }: HttpCheck, { code, text }: Page): string | null {
  if (status === undefined ? code > 299 : code !== status)
    return `It answers ${code}, and not ${status ?? 200}.`;
  return contains === undefined || text.includes(contains)
    ? null
    : `Its answer lacks ${JSON.stringify(contains)}.`;
}

function ask(server: Server, url: URL, signal: AbortSignal): Promise<Page> {
  const service = serviceIn(url);
  if (service === null) return askIngress(url, signal);
  const name = `${url.protocol}${service.name}:${portOf(url)}`;
  const path = `/api/v1/namespaces/${service.namespace}/services/${name}/proxy${url.pathname}`;
  return readPage(server, { path, query: url.searchParams, signal }, maxBodyBytes);
}

async function askIngress(url: URL, signal: AbortSignal): Promise<Page> {
  const headers = { host: url.host, 'user-agent': 'trivet-check' };
  // The server is this machine itself, and its certificates have their own problems.
  const options = { hostname: '127.0.0.1', headers, signal, agent: false, rejectUnauthorized: false };
  const sent = (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, options)
    .end()
    .on('error', () => {});
  const [answer] = (await once(sent, 'response', { signal })) as [IncomingMessage];
  let body = Buffer.alloc(0);
  for await (const piece of answer) {
    body = Buffer.concat([body, piece]);
    if (body.length >= maxBodyBytes) break;
  }
  return { code: answer.statusCode ?? 0, text: body.toString() };
}
