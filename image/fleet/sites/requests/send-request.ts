/**
 * Publishes a request for a site. A site has one file for requests, so colleagues take turns: nobody replaces
 * a request that the site has not taken.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { contentOf } from '../../../../runtime/components/bucket/bucket.ts';
import { pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import type { SiteRequest } from '../../../../runtime/components/fleet/format/orders.ts';
import { rightFor } from '../../../../runtime/components/fleet/format/requests.ts';
import { BuildError } from '../../../base/build-error.ts';
import { nextNumber, requireRight, sealOrder } from '../order-files.ts';
import {
  chooseMachine,
  copiesForRestore,
  isAbout,
  openRequestOf,
  outcomesIn,
  titleOf,
} from './plan-request.ts';
import type { SiteFiles } from './site-files.ts';

export interface RequestOptions
  extends Pick<SiteRequest, 'action' | 'operator' | 'force' | 'parameters' | 'stayMinutes'> {
  readonly machine: string | undefined;
  /** For `restore`: returns the password of the backups. */
  readonly openCopies?: (copies: readonly string[]) => string;
  readonly hours: number;
  /** Whether to replace a request that has no answer yet. */
  readonly replace: boolean;
  /** The pause between two looks at the bucket. */
  readonly pollMilliseconds: number;
}

export type Attempt =
  | { readonly kind: 'sent'; readonly request: SiteRequest; readonly machine: string }
  | { readonly kind: 'busy'; readonly request: SiteRequest };

/** After this number of lost races in a row, the command gives up. */
const maxAttempts = 8;

export function newRequestId(): string {
  return randomBytes(8).toString('hex');
}

/** Does not wait for the site. @throws BuildError if another request is open */
export async function sendRequest(files: SiteFiles, options: RequestOptions) {
  const sent = await tryToSend(files, options, { id: newRequestId(), isAwaited: false });
  const { name } = files.site;
  if (sent.kind === 'busy')
    throw new BuildError(
      'publish',
      `${name} has not answered ${titleOf(sent.request)} yet: add --wait or --replace.`,
    );
  // Some servers ignore conditions. A colleague who has read the file before our write has written by now.
  await sleep(2 * options.pollMilliseconds);
  const [{ request }, report] = [await files.slot(), await files.report()];
  if (request?.id === sent.request.id || outcomesIn(report).some((one) => isAbout(sent.request, one)))
    return { ...sent, intervalSeconds: report.intervalSeconds };
  throw new BuildError(
    'publish',
    `A request at the same moment has replaced yours. Repeat the command, unless "trivet fleet requests ${name}" lists it.`,
  );
}

export async function tryToSend(
  files: SiteFiles,
  {
    machine: wanted,
    hours,
    replace,
    action,
    operator,
    force,
    parameters,
    stayMinutes,
    openCopies,
  }: RequestOptions,
  fields: Pick<SiteRequest, 'id' | 'isAwaited'>,
): Promise<Attempt> {
  const { bucket, reader, person } = files.access;
  requireRight(files.access, rightFor(action));
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const [slot, report] = await Promise.all([files.slot(), files.report()]);
    const machine = chooseMachine(report, action, wanted);
    const open = await unlessAnswered(files, openRequestOf(slot, report, bucket.now()));
    if (open !== null && !replace) return { kind: 'busy', request: open };
    if (open !== null) requireRight(files.access, rightFor(open.action));
    const request: SiteRequest = {
      ...fields,
      number: nextNumber([slot.request?.number, report.request?.number]),
      action,
      parameters,
      force,
      stayMinutes,
      clusterId: report.clusterId,
      machineId: machine.id,
      expiresAt: bucket.now() + hours * 3_600_000,
      operator: person.role === 'owner' ? operator : person.name,
      reader: reader.publicKey,
      replaces: open?.number,
      password: openCopies?.(copiesForRestore(report)),
    };
    if (await putUnlessChanged(files, request, slot.tag))
      return { kind: 'sent', request, machine: machine.name };
  }
  throw new BuildError(
    'publish',
    `Others keep replacing the request for ${files.site.name}: try again later.`,
  );
}

/** The answer to one's own request arrives before the report does. */
async function unlessAnswered(files: SiteFiles, open: SiteRequest | null): Promise<SiteRequest | null> {
  if (open === null || open.reader !== files.access.reader.publicKey) return open;
  const answer = await files.answer();
  return answer !== null && isAbout(open, answer) ? null : open;
}

async function putUnlessChanged(
  files: SiteFiles,
  request: SiteRequest,
  tag: string | null,
): Promise<boolean> {
  const { access, site } = files;
  const [path, body] = [pathOf('request', site.name), sealOrder(access, 'request', site, request)];
  const condition = tag === null ? { 'if-none-match': '*' } : tag !== '' && { 'if-match': tag };
  const headers = { 'content-type': 'application/octet-stream', ...condition };
  const answer = await access.bucket.send({ method: 'PUT', path, headers, body, maxBytes: 16 * 1024 });
  if (![400, 412, 501].includes(answer.status) && !(answer.status === 409 && access.bucket.isS3)) {
    contentOf(answer);
    return true;
  }
  if (answer.status === 409 || (await files.slot()).tag !== tag) return false;
  // The file is unchanged, so the server does not support the condition.
  await access.bucket.put(path, body);
  return true;
}
