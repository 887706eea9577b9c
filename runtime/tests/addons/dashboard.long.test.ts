/**
 * Drives the dashboard of three local nodes in Chromium. With TRIVET_SCREENSHOTS=DIRECTORY, it also takes the
 * pictures of the manual.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { parse } from 'yaml';
import { operatorWords } from '../../../image/local/up/testing/local-commands.ts';
import { upCluster, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import {
  desktop,
  go,
  openPage,
  phone,
  photograph,
  sees,
  startBrowser,
} from '../../components/dashboard/testing/browser.ts';
import { runtimeCommand } from '../../testing/commands.ts';
import { referenceProgram } from '../../testing/reference-program.ts';
import { until } from '../../testing/until.ts';
import { deployment, html, htmlEvent, htmlPod, siteObjects, tiedObjects } from './testing/dashboard-site.ts';

t.setTimeout(900_000);

t.test('the dashboard in a browser', { ...withNodes, timeout: 900_000 }, async (t) => {
  const { nodes, endpoints, paths, kubectl } = await upCluster(t, 3, 'kitchen');
  const directory = t.testdir();
  const env = {
    PATH: `${path.dirname(referenceProgram('kubectl'))}:${process.env.PATH}`,
    BROWSER: path.join(directory, 'browser'),
  };
  writeFileSync(env.BROWSER, '#!/bin/sh\necho "$1" >"$0.link"\n', { mode: 0o755 });
  const run = (...words: string[]) => runtimeCommand.with({ env }).output(words);
  const trivet = (...words: string[]) => run(...words, ...operatorWords({ endpoints, paths }));
  const apply = (...items: object[]) =>
    kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await t.rejects(trivet('dashboard'), /trivet enable dashboard/);
  await trivet('enable', 'dashboard');
  await trivet('enable', 'status-page');
  const statusPage = async () => (await fetch(`http://127.0.0.1:${endpoints[0]?.statusPort}`)).text();
  const pageSays = (text: string) =>
    until(`the page says ${text}`, async () => (await statusPage()).includes(text), 60, /./);
  await apply(...siteObjects);
  t.match(await trivet('site-ca'), /^-----BEGIN CERTIFICATE/);

  await using browser = await startBrowser();
  const faults: string[] = [];
  const open = (printed: string) => {
    const link = /https:[^\s"]+/.exec(printed)?.[0] ?? '';
    assert.equal(new URL(link).host, `127.0.0.1:${endpoints[0]?.dashboardPort}`);
    return openPage(browser, link, faults);
  };
  const signIn = async (printed: string) => {
    const page = await open(printed);
    await page.getByRole('button', { name: 'Open the dashboard' }).click();
    return page;
  };
  const printed = await trivet('dashboard');
  const page = await open(
    await until('the browser is opened', () => readFileSync(`${env.BROWSER}.link`, 'utf8') || null),
  );

  await t.test('the opened browser and the printed link both sign in, the link only once', async (t) => {
    await sees(page, /All is well.*loss of 1 machine.*3 of 3 online/);
    t.notMatch(page.url(), '=');
    await using preview = await open(printed);
    await sees(preview, 'Open the dashboard');
    await using first = await signIn(printed);
    await sees(first, 'Live from node-1');
    await first.reload();
    await first.getByRole('button', { name: 'Sign out' }).click();
    await sees(first, 'You are signed out');
    await preview.getByRole('button').click();
    t.notMatch(await sees(preview, 'already used'), 'node-1');
  });

  await t.test('every screen has its data, and fits a phone', async (t) => {
    const screens = {
      Machines: /(Online CPU \d+%.*){3}/,
      Volumes: /orders-data.*on node-1 Bound/,
      System: /no update source.*dashboard .* Running/,
      Graphs: /CPU node-1 \d+% node-2 \d+% node-3 \d+%/,
      Overview: /All is well/,
    };
    for (const [tab, expected] of Object.entries(screens)) {
      await go(page, tab);
      await sees(page, expected);
      t.equal(await page.evaluate('document.documentElement.scrollWidth'), phone.width, tab);
    }
    await photograph(page, 'narrow-light', phone, 'light');
    await go(page, 'Apps', 'orders');
    const last = Number(/(\d+) is paid$/.exec(await sees(page, 'is paid', '[role=log]'))?.[1]);
    await sees(page, `order ${last + 1} is paid`);
    await sees(page, /cores.*Started/);
    await photograph(page, 'wide-dark', desktop, 'dark');
  });

  await t.test('HTML in logs of another node, events, names and labels stays text', async (t) => {
    await apply(htmlEvent);
    const key = `/registry/pods/shop/${htmlPod.metadata.name}`;
    await trivet('kv', 'put', key, JSON.stringify(htmlPod));
    await using user = await signIn(await trivet('dashboard', '--json', '--user', html));
    await go(user, 'Apps', 'menu-board');
    for (const part of ['[role=log]', '[aria-label=Events]', 'footer']) await sees(user, html, part);
    await go(user, 'Apps', htmlPod.metadata.name);
    await sees(user, `note=${html}`);
    t.equal(await user.textContent('h1'), htmlPod.metadata.name);
    t.equal(await user.locator('img[src=x], body script').count(), 0);
    await trivet('kv', 'del', key);
  });

  await t.test(
    'a user with only a kubeconfig sees one namespace, until the account is deleted',
    async (t) => {
      const config = parse(readFileSync(paths.kubeconfig, 'utf8'));
      config.users[0].user = { token: await kubectl(['-n', 'shop', 'create', 'token', 'clerk']) };
      const file = path.join(directory, 'clerk');
      writeFileSync(file, JSON.stringify(config));
      await t.rejects(run('dashboard', '--kubeconfig', file, '--user', 'boss'), /cannot impersonate/);
      await using clerk = await signIn(await run('dashboard', '--print', '--kubeconfig', file));
      t.notMatch(await sees(clerk, /Your applications are well.*orders/), /office|payroll|Machines|System/);
      await clerk.goto(`${clerk.url()}#applications?namespace=office&kind=Deployment&name=payroll`);
      await sees(clerk, 'you may not see it');
      await kubectl(['-n', 'shop', 'delete', 'serviceaccount', 'clerk']);
      await sees(clerk, 'Your session has ended');
    },
  );

  await t.test('an application is down because of its machine, at once and while that is off', async (t) => {
    await go(page, 'Overview');
    await apply(...tiedObjects);
    await sees(page, /All is well.*scales/);
    await nodes[2]?.stop();
    t.match(
      await sees(page, 'node-3 is offline.'),
      /1 of 4 applications is down.*scales is down, because node-3 is offline/,
    );
    await kubectl(['wait', '--for=condition=Ready=Unknown', 'node/node-3', '--timeout=120s']);
    await sees(page, 'scales is down, because node-3 is offline.');
    await nodes[2]?.start();
    await kubectl(
      ['delete', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items: tiedObjects }),
    );
    await sees(page, /All is well.*loss of 1 machine/, 'body', 180);
  });

  await t.test('a lost machine and a crashing application appear with their commands', async (t) => {
    await go(page, 'Overview');
    await apply(deployment('shop/printer', 'node-1', 'echo "no printer at /dev/usb/lp0"; exit 1'));
    await nodes[2]?.stop();
    const text = await sees(page, /2 problems.*node-3 is offline.*exit code 1.*CPU.*CPU/);
    t.match(text, /trivet status --wait-ha --node node-1 .*kubectl -n shop logs printer/);
    await pageSays('The machine node-3 is off.');
    await photograph(page, 'wide-light', desktop, 'light');
    await photograph(page, 'narrow-dark', phone, 'dark');
    await page.getByRole('link', { name: 'Logs and events' }).click();
    await sees(page, 'no printer at', '[role=log]');
  });

  await t.test('the last node shows its copy and signs users in, also after a power cut', async (t) => {
    await go(page, 'Overview');
    await nodes[1]?.stop();
    await sees(page, /last copy on node-1.*Too few machines.*payroll/);
    await photograph(page, 'no-quorum', phone, 'light');
    const before = JSON.parse(await run('dashboard', '--json', '--kubeconfig', paths.kubeconfig));
    await nodes[0]?.stop();
    await sees(page, 'No answer from node-1', 'h1');
    await nodes[0]?.start();
    await pageSays('This machine does not reach the others.');
    await sees(page, 'Your session has ended');
    const after = await until('a new link', () => trivet('dashboard', '--json', '--user', html));
    t.equal(JSON.parse(after).fingerprint, before.fingerprint);
    await using user = await signIn(after);
    t.notMatch(await sees(user, /last copy on node-1.*menu-board/), 'payroll');
    await go(user, 'Apps', 'orders');
    await sees(user, 'is paid', '[role=log]');
    await nodes[1]?.start();
    await sees(user, 'Live from node-1');
  });

  await t.test('the addon monitoring adds a history, and a data source without the dashboard', async (t) => {
    await trivet('enable', 'monitoring', '--timeout', '0');
    await using operator = await signIn(await trivet('dashboard', '--json'));
    await go(operator, 'Apps', 'orders');
    await sees(operator, /Week.*Memory.*All pods [\d.]+ .iB/, '[aria-label=Load]', 300);
    await go(operator, 'Graphs');
    await operator.getByRole('button', { name: 'Day' }).click();
    await sees(operator, /Memory.*node-1 \d+%.*Disk.*node-1 \d+%/);
    await go(operator, 'Volumes');
    await sees(operator, '19 MiB used');
    await trivet('disable', 'dashboard');
    await sees(operator, 'No answer from node-1');
    t.match(parse(await trivet('dashboard', '--grafana')), { datasources: [{ type: 'prometheus' }] });
  });
  t.same(faults, []);
});
