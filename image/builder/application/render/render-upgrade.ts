/** Renders a chart as an upgrade of its own installation, and finds out what it keeps by `lookup`. */

import { decode } from '../../../../runtime/components/manifests/apply/generated/text.ts';
import { eventsOf } from '../../../../runtime/components/manifests/objects/annotations.ts';
import { isSecret, withField } from '../../../../runtime/components/manifests/objects/edit-object.ts';
import type { Manifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import {
  listAt,
  objectAt,
  stringAt,
  textEntriesAt,
} from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { ApplicationContext } from '../context.ts';
import { rulesOfLine } from '../recipe-secrets.ts';
import { idOf, storedObjects } from './chart-objects.ts';
import type { ChartRenderer } from './chart-renderer.ts';
import { type ChartInputs, type SettledChart, settleChart } from './generated/settle-chart.ts';
import type { Rendering } from './generated/varying-fields.ts';
import type { Probe } from './lookup-copies.ts';
import type { Lookup } from './lookup-server.ts';
import { hashOfObjects } from './run-renderer.ts';

export interface Upgrade extends SettledChart {
  readonly probe: Probe;
  /** With the omitted objects. */
  readonly rendered: Rendering;
  /** The fields that Helm would leave as the site has them, by `idOf`. */
  readonly kept: ReadonlyMap<string, readonly string[]>;
  /** Whether these further values change the upgrade. */
  readonly isChangedBy: (values: string) => Promise<boolean>;
}

/** The value of a Secret that the site provides. */
const standIn = 'valueOfTheSite';

/** Returns null, after reporting it, if the chart cannot render an upgrade. */
export async function renderUpgrade(
  renderer: ChartRenderer,
  install: SettledChart,
  inputs: ChartInputs,
  context: Pick<ApplicationContext, 'warn' | 'fault'>,
): Promise<Upgrade | null> {
  const { namespace } = inputs.chart;
  const installed = await renderer.install(0);
  let foreign: readonly Manifest[] = [];
  const siteOf = async (sample: number) => [
    ...foreign,
    ...storedObjects(await renderer.install(sample), namespace),
  ];
  const render = async (sample: number, more?: string) =>
    renderer.upgrade(sample, await siteOf(sample), more);
  const first = await render(0)
    .catch(async (error: unknown) => {
      foreign = secretsOfSite(installed, inputs);
      const second = await render(0);
      return textsIn(second.objects).includes(standIn) ? Promise.reject(error) : second;
    })
    .catch((error: unknown) => {
      if (!(error instanceof BuildError)) throw error;
      context.fault(
        `the chart cannot render an upgrade, so sites would miss its hooks and objects for upgrades. Set what it asks for in the values, or accept this with "upgrades: as-install". ${error.message}`,
      );
      return null;
    });
  if (first === null) return null;
  const settled =
    hashOfObjects(first.objects) === hashOfObjects(installed)
      ? install
      : await settleUpgrade(
          renderer,
          async (sample) => (sample === 0 ? first : await render(sample)).objects,
          inputs,
          context,
        );
  warnOfUnanswered(first.lookups, context.warn);
  const asked = [
    ...new Set(first.lookups.flatMap(({ found }) => (found && !foreign.includes(found) ? found : []))),
  ];
  const probe: Probe = async (changed) =>
    changed.length === 0 ? first : await renderer.upgrade(0, [...(await siteOf(0)), ...changed]);
  return {
    ...settled,
    probe,
    rendered: first.objects,
    kept: await findKept(asked, probe, namespace),
    isChangedBy: async (values) => settled.differsFrom((await render(0, values)).objects),
  };
}

/** If only ordinary objects cannot be repeated, the upgrade gets those of the installation. */
async function settleUpgrade(
  renderer: ChartRenderer,
  render: ChartRenderer['install'],
  inputs: ChartInputs,
  { fault }: Pick<ApplicationContext, 'fault'>,
): Promise<SettledChart> {
  try {
    return await settleChart(render, inputs);
  } catch (error) {
    if (!(error instanceof BuildError)) throw error;
    const why = `in its form for upgrades, which "upgrades: as-install" leaves out, ${error.message}`;
    const onlyHooks = async (sample: number) => [
      ...(await renderer.install(sample)).filter(({ object }) => eventsOf(object).length === 0),
      ...(await render(sample)).filter(({ object }) => eventsOf(object).length > 0),
    ];
    const settled = await settleChart(onlyHooks, inputs).catch(() =>
      Promise.reject(new BuildError(error.code, why)),
    );
    fault(`sites get only the hooks of this chart’s upgrade, because ${why}`);
    return settled;
  }
}

/**
 * Returns the Secrets that the recipe declares or the pods use, because some charts insist on finding them.
 */
function secretsOfSite(installed: Rendering, { chart, secrets }: ChartInputs): readonly Manifest[] {
  const uses = [
    ...secrets.flatMap((line) => Object.keys(rulesOfLine(line)).map((key) => ({ ...line, key }))),
    ...installed.flatMap(({ object }) =>
      keysUsedBy(object).map((use) => ({ ...use, namespace: object.metadata.namespace || chart.namespace })),
    ),
  ];
  return [...Map.groupBy(uses, ({ namespace, name }) => `${namespace}/${name}`).values()].map((same) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: same[0]!.name, namespace: same[0]!.namespace },
    data: Object.fromEntries(same.map(({ key }) => [key, btoa(standIn)])),
  }));
}

function keysUsedBy(value: unknown): readonly { readonly name: string; readonly key: string }[] {
  if (typeof value !== 'object' || value === null) return [];
  const volume = stringAt(value, 'secret', 'secretName') || stringAt(value, 'secret', 'name');
  return [
    { name: stringAt(value, 'secretKeyRef', 'name'), key: stringAt(value, 'secretKeyRef', 'key') },
    ...listAt(value, 'secret', 'items').map((item) => ({ name: volume, key: stringAt(item, 'key') })),
    ...Object.values(value).flatMap(keysUsedBy),
  ].filter(({ name, key }) => name && key);
}

/** Returns all text of the objects, also that in base64. */
function textsIn(all: Rendering): string {
  const decoded = all.flatMap(({ object }) => textEntriesAt(object, 'data').map(([, text]) => decode(text)));
  return JSON.stringify([all.map(({ object }) => object), decoded]);
}

/**
 * Gives the chart other values in the objects that it looks up. A key is kept if its value comes back there
 * and nowhere else, because a copy in another field would no longer fit. An object that does not come back is
 * created only once.
 */
async function findKept(
  asked: readonly Manifest[],
  probe: Probe,
  namespace: string,
): Promise<Upgrade['kept']> {
  const markOf = (index: number, at: number): string => `kept${index}x${at}Value`;
  const changed = asked.map((object, index) =>
    Object.keys(objectAt(object, 'data')).reduce(
      (marked, key, at) =>
        withField(marked, ['data', key], isSecret(object) ? btoa(markOf(index, at)) : markOf(index, at)),
      object,
    ),
  );
  // A chart that parses the values refuses the marks.
  const rendered =
    asked.length === 0
      ? null
      : await probe(changed).then(
          ({ objects }) => objects,
          () => null,
        );
  if (rendered === null) return new Map();
  const [stored, text] = [storedObjects(rendered, namespace), textsIn(rendered)];
  return new Map(
    changed.map((object, index) => {
      const id = idOf(object, namespace);
      const after = stored.find((one) => idOf(one, namespace) === id);
      const keys = textEntriesAt(object, 'data').filter(
        ([key, mark], at) =>
          stringAt(after, 'data', key) === mark && text.split(markOf(index, at)).length === 2,
      );
      return [id, after === undefined ? ['*'] : keys.map(([key]) => `data.${key}`)];
    }),
  );
}

function warnOfUnanswered(lookups: readonly Lookup[], warn: (text: string) => void): void {
  const names = lookups
    // Charts look up a claim to repeat its volume, which a server-side apply keeps anyway.
    .filter(({ found, kind }) => found === undefined && kind !== 'PersistentVolumeClaim')
    .map(({ kind, name }) => `${kind}/${name || '*'}`);
  if (names.length > 0)
    warn(
      `the chart looks up ${[...new Set(names)].sort().join(', ')}, and finds nothing during a build. If it needs something from there, set that in the values.`,
    );
}
