/**
 * Polls one source, and keeps its last accepted manifests applied. New manifests are stored in the cluster
 * before they are applied. This lets the next leader finish the work, and recognize outdated revisions.
 */

import { hash } from 'node:crypto';
import * as z from 'zod';
import { backoff } from '../../../base/backoff.ts';
import { messageOf } from '../../../base/message-of.ts';
import { type Problem, sentencesOf } from '../../../base/problems/problem.ts';
import { defineRecord } from '../../../base/records/record.ts';
import { repeat } from '../../../base/repeat.ts';
import type { ManifestSource } from '../../../config/manifests-schema.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { secretText } from '../../own-secret.ts';
import { explainClosed } from '../../windows.ts';
import { inventoryOf, namespace } from '../apply/inventory.ts';
import { type ManifestsOptions, runManifests } from '../run-manifests.ts';
import {
  type Credentials,
  type FetchRequest,
  type FetchSource,
  type Revision,
  revisionSchema,
} from './fetch/fetched.ts';
import { SourceError } from './fetch/source-error.ts';
import { reportSource, sourceProblem } from './source-status.ts';
import { startTask, type Task } from './start-task.ts';
import { openStoredList, type Stored, type StoredList } from './stored-list.ts';

export interface FollowOptions extends Pick<ManifestsOptions, 'client' | 'inventories' | 'site'> {
  readonly source: ManifestSource;
  readonly fetchSource: FetchSource;
  /**
   * Called with the source's warning, or with null if there is none. This node must show the warning itself,
   * because writing it to the inventory can fail.
   */
  readonly onWarning: (warning: Problem | null) => void;
}

/** The field `settings` is a hash of the source's settings at the time when the manifests were fetched. */
const aboutSchema = z.object({ settings: z.string(), revision: revisionSchema });
type About = z.infer<typeof aboutSchema>;

export const sourceListRecord = defineRecord({
  title: 'the revision of a source’s manifests',
  place: { annotation: 'Secret trivet-manifests-SOURCE trivet/manifests' },
  version: 1,
  schema: aboutSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

const firstRetryMilliseconds = 5_000;
/** An error message is cut after this many characters, because it can quote a file. */
const maxProblemLength = 4_000;

/** Runs until `context.signal` aborts. */
export async function followSource(context: ControllerContext, options: FollowOptions): Promise<void> {
  const { clock, log, signal } = context;
  const { source, client, onWarning } = options;
  const follower = new SourceFollower({ ...context, ...options });
  let failures = 0;
  let logged: string | null = null;
  await repeat({ clock, signal }, async () => {
    const problem = await follower.poll().then(() => null, problemOf);
    if (signal.aborted) return undefined;
    const warning = problem === null ? null : sourceProblem(source.name, problem);
    if (warning !== null && problem !== logged) log.warn(sentencesOf(warning));
    logged = problem;
    onWarning(warning);
    const isReported = await reportSource(client, source.name, problem).then(
      () => true,
      () => false,
    );
    failures = problem === null && isReported ? 0 : failures + 1;
    const max = source.pollSeconds * 1_000;
    const ownMilliseconds =
      failures === 0 ? max : backoff(failures - 1, { first: firstRetryMilliseconds, max });
    return Math.max(ownMilliseconds, follower.requestedMilliseconds);
  });
  onWarning(null);
  await follower.keep(null);
}

function problemOf(error: unknown): string {
  const text = messageOf(error).slice(0, maxProblemLength);
  return error instanceof SourceError
    ? text
    : `The cluster cannot read or store its copy of the manifests, and will try again: ${text}`;
}

class SourceFollower {
  /** The pause that the server has asked for at the last poll. */
  requestedMilliseconds = 0;
  readonly #context: ControllerContext & FollowOptions;
  readonly #store: StoredList<About>;
  readonly #settings: string;
  #refused: FetchRequest['refused'];
  #kept: { readonly stored: Stored<About>; readonly task: Task } | null = null;

  constructor(context: ControllerContext & FollowOptions) {
    this.#context = context;
    this.#store = openStoredList(context.client, inventoryOf(context.source.name), sourceListRecord);
    const { pollSeconds: _, login: __, ...decisive } = context.source;
    this.#settings = hash('sha256', JSON.stringify(decisive));
  }

  /** Rejects with `SourceError` or `ApiError`. */
  async poll(): Promise<void> {
    const { client, source, fetchSource, signal, log } = this.#context;
    this.requestedMilliseconds = 0;
    const stored = await this.#store.read();
    const hasList = stored?.about.settings === this.#settings;
    await this.keep(hasList ? stored : null);
    if (hasList && source.signers === undefined) return;
    const refused = this.#refused;
    // A pinned source cannot change.
    if (refused && source.signers === undefined) throw new SourceError(refused.problem);
    const credentials = await readCredentials(client, source);
    const accepted = stored?.about.revision ?? null;
    const outcome = await fetchSource({ source, credentials, accepted, hasList, refused }, signal);
    if (outcome.kind === 'unchanged' || signal.aborted) return;
    if (outcome.kind === 'failed') {
      this.requestedMilliseconds = outcome.retryMilliseconds ?? 0;
      if (outcome.revision) this.#refused = { revision: outcome.revision, problem: outcome.problem };
      throw new SourceError(outcome.problem);
    }
    const about = { settings: this.#settings, revision: outcome.revision };
    // An archive that was only signed again is no new release, so it must not get newer defaults.
    if (hasList && originOf(stored.about.revision) === originOf(outcome.revision))
      return await this.#store.describe(about);
    await this.#store.write(about, outcome.packed);
    log.info({ source: source.name }, `accepted new manifests: ${originOf(outcome.revision)}`);
    await this.keep(await this.#store.read());
  }

  /** Switches to these manifests, and keeps them applied. Pass null to stop applying manifests. */
  async keep(stored: Stored<About> | null): Promise<void> {
    if (stored === (this.#kept?.stored ?? null)) return;
    await this.#kept?.task.stop();
    this.#kept = null;
    if (stored === null) return;
    const { client, inventories, site, source, clock } = this.#context;
    const list = { origin: originOf(stored.about.revision), objects: stored.objects };
    const options = {
      client,
      inventories,
      site,
      inventory: inventoryOf(source.name),
      list: async () => list,
      closedWindow: () => explainClosed(site.windows(), clock.wallNow()),
    };
    this.#kept = { stored, task: startTask(this.#context, (context) => runManifests(context, options)) };
  }
}

async function readCredentials(client: ApiClient, { login }: ManifestSource): Promise<Credentials | null> {
  if (login === undefined) return null;
  const secret = await client.find({ ...resources.secrets, namespace, name: login });
  // A value from a file usually ends with a line break.
  const read = (key: string): string => secretText(secret, key).replace(/\r?\n$/, '');
  if (read('password') !== '') return { username: read('username'), password: read('password') };
  throw new SourceError(
    `There is no Secret ${namespace}/${login} with a password: kubectl create secret generic -n ${namespace} ${login} --from-literal=username=NAME --from-file=password=FILE`,
  );
}

function originOf(revision: Revision): string {
  if (revision.kind === 'git') return `commit ${revision.commit}`;
  return `archive ${revision.sha256}${revision.signed === null ? '' : `, serial ${revision.signed.serial}`}`;
}
