/** Starts Debian's Chromium for a test. It resolves no names, so it reaches only loopback. */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import { type Browser, chromium, type Page } from 'playwright-core';
import { until } from '../../../testing/until.ts';

export const phone = { width: 390, height: 844 };
export const desktop = { width: 1280, height: 760 };

export function startBrowser(): Promise<Browser> {
  const find = 'command -v chromium || { echo "run: sh image/dev/prepare.sh long" >&2; exit 1; }';
  return chromium.launch({
    executablePath: execFileSync('sh', ['-c', find], { encoding: 'utf8' }).trim(),
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--disable-lcd-text',
      '--no-proxy-server',
      '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
    ],
  });
}

/**
 * Opens a phone's browser with a storage of its own. Script errors and violations of the CSP go to `faults`.
 */
export async function openPage(browser: Browser, link: string, faults: string[]): Promise<Page> {
  const page = await browser.newPage({ viewport: phone, ignoreHTTPSErrors: true, locale: 'en-GB' });
  page.setDefaultTimeout(60_000);
  page.on('pageerror', (error) => faults.push(String(error.stack)));
  page.on('console', (message) => {
    if (message.type() === 'error' && !message.text().startsWith('Failed to load'))
      faults.push(message.text());
  });
  await page.goto(link);
  return page;
}

/** Waits for a text on the screen. A failure shows what is there instead. */
export function sees(
  page: Page,
  expected: string | RegExp,
  selector = 'body',
  seconds = 60,
): Promise<string> {
  const look = async () => {
    const text = (await page.locator(selector).allInnerTexts()).join(' ').replace(/\s+/g, ' ');
    return (typeof expected === 'string' ? text.includes(expected) : expected.test(text))
      ? text
      : Promise.reject(text);
  };
  return until(`the page shows ${expected}`, look, seconds);
}

export async function go(page: Page, tab: string, application?: string): Promise<void> {
  await page.locator('nav a', { hasText: tab }).click();
  if (application === undefined) return;
  await page.getByRole('searchbox').fill(application);
  await page.locator('a.row', { hasText: application }).click();
}

/** Takes a picture if TRIVET_SCREENSHOTS names a directory. */
export async function photograph(
  page: Page,
  name: string,
  size: typeof phone,
  colorScheme: 'light' | 'dark',
) {
  const directory = process.env.TRIVET_SCREENSHOTS;
  if (directory === undefined) return;
  await page.emulateMedia({ colorScheme });
  await page.setViewportSize(size);
  await page.mouse.move(0, 0);
  await page.screenshot({ path: path.join(directory, `${name}.png`) });
  await page.setViewportSize(phone);
}
