/**
 * Checks an `AgingSite` on its present date, as users see it. kubectl cannot be given another date, so
 * OpenSSL verifies the same certificates as of that date.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Test } from 'tap';
import { parse } from 'yaml';
import type { StoredBackup } from '../../../cluster/backup/repository.ts';
import { Command } from '../../../testing/command.ts';
import { until } from '../../../testing/until.ts';
import { type AgingSite, keptBackups, shopHost } from './aging-site.ts';
import { dayMilliseconds } from './calendar.ts';
import type { TestNode } from './test-cluster.ts';
import { whoami } from './whoami.ts';

const appleWarning = /Apple’s devices refuse its certificate.*delete the Secret/;
const limitSeconds = 150;
const openssl = new Command('openssl', ['openssl']);

export class AgingChecks {
  readonly #site: AgingSite;
  /** The token of the previous check, which was valid for an hour. */
  #token: string | null = null;
  #backups = 0;

  constructor(site: AgingSite) {
    this.#site = site;
  }

  /** Everything but the status. The first node must be on. */
  async services(t: Test): Promise<void> {
    const { newKubeconfig, nodes, portsOf } = this.#site;
    const { kubectl, file } = await this.#until('kubectl works with a new kubeconfig', async () => {
      const made = await newKubeconfig('today');
      await made.kubectl.output('get namespace default');
      return made;
    });
    const ca = atob(parse(readFileSync(file, 'utf8')).clusters[0].cluster['certificate-authority-data']);
    for (const [index, node] of nodes.entries())
      for (const port of node.running ? [node.apiPort, portsOf(index).metrics] : [])
        await this.#verifyPort(ca, port);
    t.pass('the certificates of the API and of the kubelet’s port are valid');
    await this.#tokens(t, kubectl);
    await this.#ingress(t, kubectl);
    await this.#cronJob(t, kubectl);
    await this.#backup(t);
    await this.#addonPorts(t);
  }

  async #addonPorts(t: Test): Promise<void> {
    const { nodes, portsOf } = this.#site;
    const ca = await this.#siteAuthority();
    for (const { dashboard, registry } of nodes.flatMap((node, index) =>
      node.running ? portsOf(index) : [],
    ))
      for (const port of [dashboard, registry]) await this.#verifyPort(ca, port);
    t.pass('the certificates of the dashboard and of the registry are valid');
  }

  /** Waits until the status has a warning for each pattern, and no other one. */
  async status(t: Test, expected: readonly RegExp[] = []): Promise<void> {
    await this.#until(`the status has the warnings [${expected}]`, async () => {
      const { warnings, highAvailability, reason } = await this.#first.status();
      const isExpected = (text: string) => expected.some((pattern) => pattern.test(text));
      const isShown = (pattern: RegExp) => warnings.some((text) => pattern.test(text));
      if (highAvailability && warnings.every(isExpected) && expected.every(isShown)) return true;
      throw new Error([reason ?? [], warnings].flat().join('\n'));
    });
    t.pass(expected.length === 0 ? 'the site is healthy' : 'the status says what to do');
  }

  /** The number of keys in the datastore, without those of events. */
  async countKeys(): Promise<number> {
    const { items } = (await this.#first.request('kv.get', { key: '/', prefix: true })) as {
      items: { key: string }[];
    };
    return items.filter(({ key }) => !key.startsWith('/registry/events/')).length;
  }

  get #first(): TestNode {
    return this.#site.nodes[0]!;
  }

  /** Pauses after a failure, because most conditions start a program. */
  #until<Result>(expected: string, condition: () => Promise<Result>) {
    const later = (error: unknown) => sleep(1000).then(() => Promise.reject(error));
    return until(expected, () => condition().catch(later), limitSeconds);
  }

  #trusting(ca: string): readonly string[] {
    const { write, calendar } = this.#site;
    return ['-CAfile', write('trusted', ca), '-attime', String(Math.floor(calendar.now() / 1000))];
  }

  async #verifyPort(ca: string, port: number): Promise<void> {
    const words = `s_client -brief -verify_return_error -verify_ip 127.0.0.1 -connect 127.0.0.1:${port}`;
    await this.#until(`the port ${port} has a valid certificate`, () =>
      openssl.with({ input: '' }).output([...words.split(' '), ...this.#trusting(ca)]),
    );
  }

  async #siteAuthority(): Promise<string> {
    const answer = await this.#until('the site has a CA', () => this.#first.request('certificates.ca'));
    return (answer as { certificate: string }).certificate;
  }

  async #tokens(t: Test, kubectl: Command): Promise<void> {
    const last = this.#site.nodes.findLast(({ running }) => running)!;
    const codeOf = async (token: string) =>
      (await whoami(last, {}, { authorization: `Bearer ${token}` })).code;
    const token = await this.#until('another node accepts a new token', async () => {
      const made = (await kubectl.output('create token default --duration=1h')).trim();
      // The members need a few seconds to agree on a step of their clocks.
      const { exp } = JSON.parse(Buffer.from(made.split('.')[1]!, 'base64url').toString());
      return exp * 1000 > this.#site.calendar.now() && (await codeOf(made)) === 201 && made;
    });
    if (this.#token !== null) t.equal(await codeOf(this.#token), 401, 'the previous token has expired');
    this.#token = token;
  }

  async #ingress(t: Test, kubectl: Command): Promise<void> {
    const words = ['verify', '-purpose', 'sslserver', '-verify_hostname', shopHost];
    const untilValid = () =>
      this.#until('the Ingress has a valid certificate', async () => {
        const { data } = JSON.parse(await kubectl.output('get secret shop -o json'));
        const trusting = this.#trusting(await this.#siteAuthority());
        await openssl.with({ input: atob(data['tls.crt']) }).output([...words, ...trusting]);
        return new X509Certificate(atob(data['tls.crt']));
      });
    const { validFromDate, validToDate } = await untilValid();
    // Without a time server, a long step may be an error of the clock, so the certificate covers both dates.
    if (+validToDate - +validFromDate > 825 * dayMilliseconds) {
      await this.#until(
        'the status says what to do',
        async () =>
          (await this.#first.status()).warnings.some((text) => appleWarning.test(text)) ||
          Promise.reject('not yet'),
      );
      await kubectl.output('delete secret shop');
      await untilValid();
    }
    t.pass('the certificate of the Ingress is valid');
  }

  async #cronJob(t: Test, kubectl: Command): Promise<void> {
    const due = this.#lastTimeAt(4);
    await this.#until('only the Job of this morning exists', async () => {
      const names = await kubectl.output('get jobs -o name');
      return names.trim() === `job.batch/nightly-${due / 60_000}` || Promise.reject(names);
    });
    t.pass('the CronJob has started its Job');
  }

  async #backup(t: Test): Promise<void> {
    const isToday = ({ madeAt, isComplete }: StoredBackup) =>
      isComplete && Date.parse(madeAt) >= this.#lastTimeAt(3);
    // A list starts restic, so wait for the log first.
    const made = () =>
      this.#site.nodes.flatMap(({ output }) => output.match(/a backup was made/g) ?? []).length;
    await this.#until('a backup is made', async () => made() > this.#backups);
    const backups = await this.#until('the backup is listed', async () => {
      const all = (await this.#first.request('backups.list')) as StoredBackup[];
      return (isToday(all[0]!) && all) || Promise.reject(JSON.stringify(all));
    });
    this.#backups = made();
    t.ok(backups.length <= keptBackups, `today’s backup is one of ${backups.length}`);
  }

  /** The last time at which the agents' clocks showed this hour, in UTC. */
  #lastTimeAt(hour: number): number {
    const offset = hour * 3_600_000;
    return Math.floor((this.#site.calendar.now() - offset) / dayMilliseconds) * dayMilliseconds + offset;
  }
}
