/** Explains failed requests. No message quotes a server or a proxy, because they may repeat a credential. */

import { codeOf, reasonOf, remedyOf, StatusError } from '../../../runtime/base/http/http-error.ts';
import { RegistryError } from '../../../runtime/kubernetes/node/registries/errors.ts';
import { BuildError } from '../../base/build-error.ts';

export function isPlainHttp(error: unknown): boolean {
  return /^(EPROTO|ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG))$/.test(codeOf(error));
}

export function refusedAfterRedirect(asked: URL, { host }: URL): BuildError {
  return new BuildError(
    'registry',
    `${asked.host} redirects to ${host}, which needs a login, or has no such repository: use the image’s name at ${host}, and run "docker login ${host}".`,
  );
}

export interface Attempt {
  readonly host: string;
  readonly hasLogin: boolean;
  /** The sentence for the status 404. */
  readonly missing: string;
}

export function explainFailure(error: unknown, attempt: Attempt): unknown {
  if (error instanceof StatusError) return new BuildError('registry', describeStatus(error, attempt));
  if (error instanceof RegistryError) return new BuildError('registry', error.message);
  if (error instanceof BuildError || codeOf(error) === '') return error;
  const { host } = attempt;
  const code = codeOf(error);
  if (['ENOSPC', 'EDQUOT', 'EROFS'].includes(code) || (error as NodeJS.ErrnoException).path !== undefined)
    return new BuildError(
      'registry',
      `the cache cannot be written (${code}): make room on its disk, or set XDG_CACHE_HOME to another folder.`,
    );
  const advice = isPlainHttp(error)
    ? `if it has no TLS, add to the recipe: registries: [{ host: "${host}", plainHttp: true }]`
    : remedyOf(error, {
        authority: `check its certificate, or add its CA to the recipe: registries: [{ host: "${host}", ca: FILE }]`,
        otherwise: 'check the name, the network and HTTPS_PROXY, or build with --offline',
      });
  return new BuildError('registry', `the connection to ${host} fails (${reasonOf(error)}): ${advice}.`);
}

function describeStatus(
  { status, waitMilliseconds }: StatusError,
  { host, hasLogin, missing }: Attempt,
): string {
  if (status === 404) return `${host} ${missing}.`;
  if (status === 401 || status === 403)
    return `${host} ${hasLogin ? 'refuses your login' : 'needs a login'}, or has no such repository: check the name, and run "docker login ${host}".`;
  if (status !== 429) return `${host} answers with the status ${status}: check the name, or try again later.`;
  const when = waitMilliseconds === null ? 'later' : `in ${Math.ceil(waitMilliseconds / 1000)} seconds`;
  return `the rate limit of ${host} is reached: try again ${when}${hasLogin ? '' : `, or run "docker login ${host}"`}. Finished downloads stay in the cache.`;
}
