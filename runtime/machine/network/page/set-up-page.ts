/** Serves the set-up page. It only checks the password and the form: `offer-page.ts` takes the change. */
import { hash, randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { MonotonicClock } from '../../../base/clock.ts';
import type { NetworkFields } from '../../../config/machine/site-network.ts';
import type { Links, NetworkChanges } from '../network-changes.ts';
import type { Page } from '../offer-page.ts';
import { pageAddresses } from '../open-page.ts';
import { formPage, loginPage, style, tryingPage } from './page-html.ts';
import { readForm } from './read-form.ts';

export interface PageOptions {
  /** The machine's host name. */
  readonly name: string;
  readonly ssid: string;
  readonly password: string;
  readonly changes: Pick<NetworkChanges, 'settings' | 'state' | 'findFault'>;
  readonly links: Pick<Links, 'hasRadio' | 'imageWifi'>;
  readonly clock: MonotonicClock;
}

/** After this number of wrong passwords, from whichever clients, each further one locks the page. */
const freeGuesses = 5;
const lockMilliseconds = 30_000;
const maxFormBytes = 4_096;

const headers = {
  'content-type': 'text/html; charset=utf-8',
  'cache-control': 'no-store',
  'content-security-policy': `default-src 'none'; style-src 'sha256-${hash('sha256', style, 'base64')}'; form-action 'self'; frame-ancestors 'none'`,
  connection: 'close',
};

export class SetUpPage implements Page {
  readonly #options: PageOptions;
  /** Stands for the password in the form. There is no cookie, so another site cannot send the form. */
  readonly #token = randomBytes(16).toString('hex');
  #wrongGuesses = 0;
  #lockedUntil = -Infinity;
  #visitedAt = -Infinity;
  #change: NetworkFields | null = null;

  constructor(options: PageOptions) {
    this.#options = options;
  }

  async listen(port: number, host: string): Promise<Pick<Server, 'address'> & AsyncDisposable> {
    const limits = { requestTimeout: 10_000, headersTimeout: 10_000, connectionsCheckingInterval: 2_000 };
    const server = createServer(limits, (request, response) => {
      this.#answer(request, response).catch(() => response.destroy());
    });
    server.maxConnections = 64;
    await once(server.listen(port, host), 'listening');
    return {
      address: () => server.address(),
      [Symbol.asyncDispose]: async () => server.close().closeAllConnections(),
    };
  }

  takeChange(): NetworkFields | null {
    const change = this.#change;
    this.#change = null;
    return change;
  }

  visitedAt(): number {
    return this.#visitedAt;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { name, clock } = this.#options;
    const { localAddress } = request.socket;
    // A phone asks for a page of its maker, to find out whether the network has a login.
    if (request.url !== '/' || !/^[\d.]+(:\d+)?$/.test(request.headers.host ?? ''))
      return void response.writeHead(302, { ...headers, location: `http://${localAddress}/` }).end();
    // Only somebody with the password can be on the set-up network.
    if (localAddress === pageAddresses.radio) this.#visitedAt = clock.now();
    const [status, html] =
      request.method === 'POST'
        ? this.#receive(await readBody(request))
        : [200, loginPage({ name, alert: null })];
    response.writeHead(status, headers).end(html);
  }

  #receive(form: URLSearchParams): [status: number, html: string] {
    const { name, ssid, changes, links, clock } = this.#options;
    const isKnown = isSame(form.get('token') ?? '', this.#token);
    const refusal = isKnown ? null : this.#checkPassword(form.get('password'));
    if (refusal !== null) return [403, loginPage({ name, alert: refusal })];
    this.#visitedAt = clock.now();
    const hasRadio = links.hasRadio();
    if (!isKnown) {
      const failure = changes.state.pageFailure?.text;
      const alert = failure ? `The last change was undone. ${failure}` : null;
      return [200, formPage({ name, alert }, this.#firstValues(), hasRadio)];
    }
    if (!hasRadio) form.delete('link');
    const outcome = readForm(form, changes.settings.network, links.imageWifi?.country);
    const alert = 'fault' in outcome ? outcome.fault : changes.findFault(outcome.fields);
    if ('fault' in outcome || alert !== null) return [400, formPage({ name, alert }, form, hasRadio)];
    this.#change = outcome.fields;
    return [200, tryingPage({ name, alert }, hasRadio ? ssid : null)];
  }

  /** Returns the reason for a refusal. While the page is locked, it refuses the right password too. */
  #checkPassword(given: string | null): string | null {
    const { password, clock } = this.#options;
    if (given === null) return 'The page has closed meanwhile. Enter the password again.';
    if (clock.now() < this.#lockedUntil) return 'There were too many wrong passwords. Wait half a minute.';
    if (isSame(given.trim(), password)) return null;
    if (++this.#wrongGuesses >= freeGuesses) this.#lockedUntil = clock.now() + lockMilliseconds;
    return 'The password is wrong. Enter it as it is on this machine’s label, with the hyphens.';
  }

  /** The page never shows a password that the machine has. */
  #firstValues(): URLSearchParams {
    const { changes, links } = this.#options;
    const ssid = changes.settings.network.wifi?.networks[0]?.ssid ?? '';
    const hasFixed = changes.settings.network.interfaces.some(({ dhcp }) => !dhcp);
    const link = ssid === '' && !links.imageWifi?.hasNetworks && hasFixed ? 'cable' : 'wifi';
    return new URLSearchParams({ token: this.#token, link, ssid, addressing: 'same', mask: '255.255.255.0' });
  }
}

function isSame(given: string, right: string): boolean {
  return timingSafeEqual(hash('sha256', given, 'buffer'), hash('sha256', right, 'buffer'));
}

async function readBody(request: IncomingMessage): Promise<URLSearchParams> {
  let body = '';
  for await (const piece of request.setEncoding('utf8')) {
    body += piece;
    if (body.length > maxFormBytes) throw new Error('The form is too large.');
  }
  return new URLSearchParams(body);
}
