/** Polls the site's configuration, and stores a newer one in the cluster. */

import { isDeepStrictEqual } from 'node:util';
import { gzipSync } from 'node:zlib';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { FleetError } from '../../../machine/updates/source/fleet-error.ts';
import { pathOf } from '../format/layout.ts';
import { configurationSchema } from '../format/orders.ts';
import type { SiteKey } from '../format/site-key.ts';
import { maxOrderNumber, serialOf } from '../format/trust.ts';
import type { SiteAccess } from '../keys/site.ts';
import { type Accepted, openAccepted, readAccepted } from '../own-objects.ts';
import { fetchOrder } from './fetch-order.ts';
import { planRevisions } from './plan-revisions.ts';

type Context = Pick<ControllerContext, 'log' | 'signal'>;

export class ConfigurationSource {
  readonly #client: ApiClient;
  readonly #context: Context;
  /** The accepted file. */
  #last = { revision: 0, origin: '', tag: '' };

  constructor(client: ApiClient, context: Context) {
    this.#client = client;
    this.#context = context;
  }

  /** Rejects if the configuration cannot be fetched, trusted or stored. */
  async poll(site: SiteAccess): Promise<void> {
    const { key, keeper } = site;
    const known = await this.#readRevision(key);
    const isKnown = known === this.#last.revision && key.origin === this.#last.origin;
    const fetched = await fetchOrder(
      site,
      'configuration',
      configurationSchema,
      isKnown ? this.#last.tag : '',
    );
    // Before the first revision, 403 can mean that there is no file. The report then lets the operator judge.
    if (known > 0 && keeper?.denied.has('configuration'))
      throw new FleetError(
        `The bucket answers 403 for ${pathOf('configuration', key.name)}: let the site’s credential read that file, or publish it again if it was deleted.`,
      );
    if (fetched === null || this.#context.signal.aborted) return;
    const { manifests: _, ...about } = fetched.content;
    if (about.revision === 0 && known > 0)
      throw new FleetError(
        'The configuration in the bucket has only keys. Publish it again: trivet fleet apply',
      );
    if (about.revision < known)
      throw new FleetError(
        `The bucket has revision ${about.revision}, which is older than ${known}: trivet fleet apply --force`,
      );
    if (about.revision > known) {
      const store = openAccepted(this.#client);
      const { lineage, manifests } = await planRevisions(this.#client, await store.read(), fetched.content);
      await store.write(withKeys({ ...about, lineage }, key), gzipSync(manifests));
      this.#context.log.info({ signer: fetched.signer.name }, `accepted fleet revision ${about.revision}`);
    }
    this.#last = { revision: about.revision, origin: key.origin, tag: fetched.tag };
  }

  /** Also notes new keys and readers in the accepted configuration, from which reports take their readers. */
  async #readRevision(key: SiteKey): Promise<number> {
    const accepted = await readAccepted(this.#client, key);
    if (accepted === null) return 0;
    const [store, about] = [openAccepted(this.#client), withKeys(accepted, key)];
    if (about.signingKey !== accepted.signingKey || !isDeepStrictEqual(about.readers, accepted.readers))
      await store.describe(about);
    // A stored revision above the limit would block all later ones.
    return accepted.revision > maxOrderNumber(serialOf(key.trust)) ? 0 : accepted.revision;
  }
}

function withKeys(
  about: Omit<Accepted, 'signingKey'>,
  { signingKey, origin, trust, readers }: SiteKey,
): Accepted {
  return { ...about, signingKey, origin, readers: serialOf(trust) > 0 ? readers : about.readers };
}
