/** Keeps an addon's HTTPS port open with the current certificate, and says why if it cannot. */
import { messageOf } from '../../../base/message-of.ts';
import { repeat } from '../../../base/repeat.ts';
import { within } from '../../../base/within.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import type { HttpHandler } from '../../../kubernetes/apiserver/http/exchange.ts';
import { type Listener, openListener } from '../../../kubernetes/apiserver/http/listener.ts';
import type { ComponentContext } from '../../component.ts';
import type { CertificateOptions, CertificateSource, PortCertificate } from './certificate.ts';

type Context = ComponentContext & Pick<CertificateOptions, 'addon'>;

/** The memory of all connections. Above it, those of the client that holds the most are closed. */
const budgetBytes = 16 * 1024 * 1024;
const checkMilliseconds = 60_000;
const retryMilliseconds = 3_000;
/** A node without a certificate waits this long for the CA of the site, and then uses a temporary one. */
const patienceMilliseconds = 20_000;

export class AddonPort {
  readonly #context: Context;
  readonly #source: CertificateSource;
  readonly #handle: HttpHandler;
  #listener: (Listener & { readonly wanted: number }) | null = null;
  #renewal: Promise<boolean> | null = null;
  /** Null while the port is closed. */
  open: { readonly port: number; readonly certificate: PortCertificate } | null = null;
  problem: string | null = null;

  constructor(context: Context, source: CertificateSource, handle: HttpHandler) {
    this.#context = context;
    this.#source = source;
    this.#handle = handle;
  }

  /** Resolves when the component has stopped, and the port is closed. */
  async run(): Promise<void> {
    const { clock, signal, configChanges } = this.#context;
    const lateMilliseconds = clock.now() + patienceMilliseconds;
    await repeat({ clock, signal, watches: [configChanges] }, async () => {
      const isRenewed = await within(retryMilliseconds, this.#renew());
      const mayListen = this.#source.current !== null || isRenewed || clock.now() > lateMilliseconds;
      if (mayListen && !signal.aborted) await this.#listen(await this.#source.provide());
      return isRenewed && this.problem === null ? checkMilliseconds : retryMilliseconds;
    }).finally(() => this.#close());
  }

  async #renew(): Promise<boolean> {
    const { serving, members, nodeName } = this.#context;
    if (serving.obstacle !== null || !members.isTimeAgreed() || nodeName() === null) return false;
    this.#renewal ??= this.#source.renew().finally(() => {
      this.#renewal = null;
    });
    return await this.#renewal;
  }

  async #listen(current: PortCertificate): Promise<void> {
    const config = this.#context.config();
    const { addon } = this.#context;
    const { port } = addonSettings(config, addon);
    const certificate = { privateKey: current.key, certificate: current.chain, caCertificate: '' };
    if (this.#listener?.wanted !== port) this.#close();
    try {
      // The addon could open such a port first after a restart, and so keep the node from working.
      if (port !== 0 && [config.api.port, config.peers.port, config.api.metricsPort].includes(port))
        throw new Error('the node needs it');
      if (this.open?.certificate.chain !== current.chain) this.#listener?.renew(certificate);
      const options = { address: config.api.address, port, certificate, budgetBytes, handle: this.#handle };
      this.#listener ??= { ...(await openListener({ ...options, upgrades: () => false })), wanted: port };
      this.open = { port: this.#listener.port, certificate: current };
      this.problem = null;
    } catch (error) {
      const cause =
        (error as NodeJS.ErrnoException).code === 'EADDRINUSE' ? 'it is in use' : messageOf(error);
      this.problem = `The ${addon} cannot listen on port ${port} (${cause}). Choose another port: trivet enable ${addon} --set port=${port === 8444 ? 8445 : 8444}`;
    }
  }

  /** The port is free at once, so do not wait for unfinished handshakes. */
  #close(): void {
    void this.#listener?.close();
    this.#listener = null;
    this.open = null;
  }
}
