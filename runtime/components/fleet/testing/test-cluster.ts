/** Machines that run the addon's code for keys, orders and reports, with Secrets in memory. */
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { ComponentContext } from '../../component.ts';
import { requestSchema } from '../format/orders.ts';
import type { ReportedBackup } from '../format/report.ts';
import { joinKeyStates } from '../keys/machine-key.ts';
import { ConfigurationSource } from '../orders/configuration-source.ts';
import { fetchOrder } from '../orders/fetch-order.ts';
import { readAccepted } from '../own-objects.ts';
import { Reporter } from '../reports/reporter.ts';
import { SiteIdentity } from '../site-identity.ts';
import { healthyReport } from './reports.ts';

interface Secret {
  readonly metadata: { readonly name: string };
  readonly stringData?: { readonly siteKey: string };
}

export class TestCluster {
  secrets = new Map<string, Secret>();
  /** The running machines. The first one leads. */
  running = ['node-1', 'node-2'];
  hasQuorum = true;
  backup: ReportedBackup | null = null;
  operators: { key: string }[] = [];
  client = this.#openClient();
  readonly #directory: string;
  readonly #bundleKey: string;

  constructor(directory: string, bundleKey: string) {
    this.#directory = directory;
    this.#bundleKey = bundleKey;
  }

  contextOf(name: string): ComponentContext {
    const dataDirectory = path.join(this.#directory, name);
    mkdirSync(dataDirectory, { recursive: true });
    return {
      config: () => ({
        dataDirectory,
        operators: this.operators,
        cluster: { siteKey: this.#bundleKey },
        addons: {},
      }),
      credentials: () => ({ clusterId: 'cluster', privateKey: name }),
      client: this.client,
      nodeName: () => name,
      members: { ownRole: () => 'voter', known: () => (this.hasQuorum ? [] : null) },
      serving: { obstacle: this.hasQuorum ? null : 'no quorum' },
      signal: new AbortController().signal,
      clock: realClock,
      log: createLog(() => {}),
    } as unknown as ComponentContext;
  }

  /** Starts a machine from its disk. */
  async boot(name = this.running[0]!): Promise<SiteIdentity> {
    const identity = new SiteIdentity(this.contextOf(name));
    await identity.refresh();
    return identity;
  }

  /** Starts the machines, lets them poll until their keys rest, and reports. Returns the poll's problem. */
  async run(): Promise<string | null> {
    const machines: SiteIdentity[] = [];
    for (const name of this.running) machines.push(await this.boot(name));
    const leader = machines[0]!;
    const source = new ConfigurationSource(this.contextOf(this.running[0]!));
    let problem: string | null = null;
    for (let before: unknown; before !== leader.site;) {
      before = leader.site;
      if (this.hasQuorum) problem = await source.poll(leader.site!).then(() => null, messageOf);
      for (const one of machines) await one.refresh().then(() => one.follow(one.site!));
      await leader.refresh();
    }
    const accepted = await readAccepted(this.client, leader.site!.key);
    const state = healthyReport(leader.site!.key.name, {
      hasQuorum: this.hasQuorum,
      backup: this.backup,
      keys: joinKeyStates(machines.map((one) => one.keyState())),
      configuration: accepted && { revision: accepted.revision, isApplied: true },
    });
    await new Reporter(realClock, () => 900).offer(leader.site!, state, leader.readers);
    return problem;
  }

  /** Returns the signer of the request that a machine would run. */
  async requester(name?: string): Promise<string | undefined> {
    return (await fetchOrder((await this.boot(name)).site!, 'request', requestSchema))?.signer.name;
  }

  #openClient(): ApiClient {
    const write = async (_: unknown, { stringData, ...secret }: Secret) =>
      this.secrets.set(secret.metadata.name, {
        ...secret,
        ...(stringData && { data: { siteKey: btoa(stringData.siteKey) } }),
      });
    return {
      find: async ({ name }: { name: string }) => this.secrets.get(name) ?? null,
      list: async ({ fieldSelector = '' }) => ({ items: [this.secrets.get(fieldSelector.split('=')[1]!)] }),
      create: write,
      update: write,
      patch: ({ name }: { name: string }, { body }: { body: Secret }) =>
        write(null, { ...this.secrets.get(name), ...body, metadata: { ...body.metadata, name } }),
    } as unknown as ApiClient;
  }
}
