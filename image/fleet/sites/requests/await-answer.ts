/** Sends a request when it is this operator's turn, and waits for its answer. A lost one is sent again. */
import { setTimeout as sleep } from 'node:timers/promises';
import { timeOf } from '../../../../runtime/base/clock.ts';
import { DownloadError } from '../../../../runtime/components/downloads/download-error.ts';
import type { Answer, SiteRequest } from '../../../../runtime/components/fleet/format/orders.ts';
import { isReading } from '../../../../runtime/components/fleet/format/requests.ts';
import { BuildError } from '../../../base/build-error.ts';
import { printable } from '../../status/printable.ts';
import { isAbout, openRequestOf, outcomesIn, titleOf } from './plan-request.ts';
import { newRequestId, type RequestOptions, tryToSend } from './send-request.ts';
import type { SiteFiles } from './site-files.ts';

export interface WaitOptions extends RequestOptions {
  /** Default: the site's interval, and `workSeconds`. */
  readonly timeoutSeconds: number | undefined;
  /** Tells the operator why the command is waiting. */
  readonly note: (text: string) => void;
}

/** `open`: the site has not taken the request. `lost`: it never will. `overwritten`: its answer is gone. */
type Progress = Answer | 'open' | 'running' | 'lost' | 'overwritten';

const workSeconds = 600;
/** The command explains its wait after this number of looks. */
const quietLooks = 6;
/** The command gives up after this number of failed looks in a row, or of overwritten answers. */
const maxFailures = 5;

/** @throws BuildError if the request fails, or the time is over */
export async function awaitAnswer(files: SiteFiles, options: WaitOptions): Promise<Answer> {
  const { name } = files.site;
  const { time, intervalSeconds, keys } = await files.report();
  // Amazon also answers so for a site that has never had a request.
  const denial = keys?.denied.includes('request')
    ? ' The bucket has answered its last look with 403: if nothing happens, check its credential’s policy.'
    : '';
  const waiting = new Waiting(options, options.timeoutSeconds ?? intervalSeconds + workSeconds);
  const schedule = `Waiting for ${name}. It has reported at ${timeOf(time)}, and looks for requests every ${intervalSeconds} seconds.${denial}`;
  let sending = options;
  let id = newRequestId();
  for (let overwritten = 0; overwritten < maxFailures;) {
    const attempt = await tryToSend(files, sending, { id, isAwaited: true });
    if (attempt.kind === 'busy') {
      const text = `${name} has not answered ${titleOf(attempt.request)} yet`;
      await waiting.pause(
        `${text}. Yours is next.`,
        `${text}, so yours was not sent: try again, or add --replace.`,
      );
      continue;
    }
    const result = await follow(files, attempt.request, waiting, schedule);
    if (typeof result === 'object') {
      if (result.state === 'failed') throw new BuildError('publish', `${name}: ${printable(result.text)}`);
      return result;
    }
    // A change keeps its ID and its machine, which then runs it only once.
    sending = { ...options, replace: false, ...(!isReading(options) && { machine: attempt.machine }) };
    if (isReading(options)) id = newRequestId();
    if (result === 'overwritten') overwritten += 1;
  }
  throw new BuildError(
    'publish',
    `${name} has answered, but its answers were replaced or cannot be opened: try again later.`,
  );
}

async function follow(files: SiteFiles, request: SiteRequest, waiting: Waiting, schedule: string) {
  const { name } = files.site;
  const late = `${name} has not finished request ${request.number} in time. It stays valid until ${timeOf(request.expiresAt)}: see "trivet fleet requests ${name}".`;
  let progress = 'open' as Progress;
  for (let failures = 0; progress === 'open' || progress === 'running';) {
    await waiting.pause(progress === 'open' ? schedule : `${name} is working on the request.`, late);
    try {
      progress = await look(files, request);
      failures = 0;
    } catch (error) {
      failures += 1;
      if (!(error instanceof DownloadError) || failures >= maxFailures) throw error;
    }
  }
  return progress;
}

/** The files are read against the order in which they are written, so that no step is missed. */
async function look(files: SiteFiles, request: SiteRequest): Promise<Progress> {
  const [slot, report, found] = [await files.slot(), await files.report(), await files.answer()];
  const answer = found !== null && isAbout(request, found) ? found : null;
  if (answer !== null && answer.state !== 'running') return answer;
  const outcome = outcomesIn(report).find((one) => isAbout(request, one)) ?? answer;
  if (outcome?.state === 'running') return 'running';
  if (outcome?.state === 'done' && isReading(request)) return 'overwritten';
  if (outcome) return { ...outcome, time: report.time, archive: '', output: '' };
  const fail = (text: string) => new BuildError('publish', printable(text));
  if (report.clusterId !== request.clusterId)
    throw fail(`${report.site} is another cluster now: repeat the command.`);
  if (slot.request?.replaces === request.number)
    throw fail(`Yours was replaced by ${titleOf(slot.request)}.`);
  if (slot.request?.id !== request.id) return 'lost';
  if (slot.tag && slot.tag === report.unreadRequest?.tag)
    throw fail(
      `${report.unreadRequest.reason} The site keeps trying until ${timeOf(request.expiresAt)}: ask the fleet’s owner whether it knows your key.`,
    );
  // The site reports an expired request itself.
  return openRequestOf(slot, report, 0) === null ? 'lost' : 'open';
}

class Waiting {
  readonly #options: WaitOptions;
  readonly #deadline: number;
  #looks = 0;
  #noted = '';

  constructor(options: WaitOptions, seconds: number) {
    this.#options = options;
    this.#deadline = performance.now() + seconds * 1_000;
  }

  /** @param late the message if the time is over */
  async pause(reason: string, late: string): Promise<void> {
    if (performance.now() > this.#deadline) throw new BuildError('publish', late);
    this.#looks += 1;
    if (this.#looks > quietLooks && reason !== this.#noted) {
      this.#noted = reason;
      this.#options.note(reason);
    }
    await sleep(this.#options.pollMilliseconds);
  }
}
