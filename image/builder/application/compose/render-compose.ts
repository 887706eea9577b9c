/** Renders Compose files to objects, for a recipe or a fleet. `README.md` has the steps. */
import { homedir } from 'node:os';
import path from 'node:path';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { BuildError } from '../../../base/build-error.ts';
import { composeOptionsOf, type RecipeCompose } from '../../recipe/compose-schema.ts';
import { Project } from '../../secrets/project.ts';
import { missingNamespaces } from '../render/chart-objects.ts';
import { fillersOf } from './convert/claims.ts';
import { type ComposeSite, Conversion } from './convert/conversion.ts';
import { convertProject } from './convert/convert-project.ts';
import { type LocalContent, Shipping } from './convert/shipped.ts';
import { type Mount, planMounts } from './convert/sources.ts';
import { type ComposeSummary, summarize } from './convert/summary.ts';
import { findComposeFiles, loadProject } from './load/load-project.ts';
import type { ComposeService, KeyPath, LoadedProject } from './load/model.ts';
import { findPrivate, kindOf, readSmall } from './local-files.ts';
import { SiteVariables } from './site-variables.ts';

/** A message names at most this many files. */
const maxNamed = 8;

export interface ImageSupply {
  /** Returns the service with `image` set to what its pods run, and with what that image adds. */
  readonly ofService: (
    conversion: Conversion,
    key: string,
    service: ComposeService,
  ) => Promise<ComposeService>;
  /** An image with a static BusyBox. */
  readonly toolsImage: string;
  /** Returns an image that has a file or folder. */
  readonly ofContent: (at: string, localPath: string, isFolder: boolean) => string;
  /** Files of up to this size together travel in the manifests. */
  readonly inlineBytes: number;
}

export interface ComposeRendering {
  readonly compose: RecipeCompose;
  /** The place of the field, for messages. */
  readonly place: string;
  /** The folder to which the field's paths are relative. */
  readonly directory: string;
  readonly name: string;
  readonly site: Omit<ComposeSite, 'namespace'>;
  readonly images: ImageSupply;
  readonly shell: Readonly<Record<string, string | undefined>>;
  /** Files and folders that must not be shipped as part of a folder, such as signing keys. */
  readonly privatePaths: readonly string[];
  /** A fleet's directory is one project, also outside of a repository. */
  readonly fleetDirectory?: string;
  /** The field `ship`. */
  readonly ship: readonly string[];
  readonly warn: (text: string) => void;
}

/** The project, and the absolute paths of its Compose files, and of the files and folders that it mounts. */
export interface ComposeInputs {
  readonly loaded: LoadedProject;
  readonly files: readonly string[];
  readonly mounted: readonly string[];
}

/** @throws BuildError that names each key that cannot work */
export async function renderCompose(rendering: ComposeRendering): Promise<{
  readonly manifests: readonly ParsedManifest[];
  readonly summary: ComposeSummary;
  readonly inputs: ComposeInputs;
}> {
  const { place, name, images, shell, warn } = rendering;
  const options = composeOptionsOf(rendering.compose, (one) => path.resolve(rendering.directory, one));
  const { profiles = [], namespace = 'default', envFiles } = options;
  const hasPlaceholders = rendering.fleetDirectory === undefined;
  const variables = new SiteVariables(options.variables, { place, namespace, hasPlaceholders });
  const files = (await Promise.all(options.files.map((one) => filesAt(one, place)))).flat();
  if (typeof rendering.compose === 'string') await reportOverride(files, rendering.compose, rendering);
  const loaded = await loadProject({
    files,
    ...(envFiles && { envFiles }),
    variables: variables.texts,
    name,
    profiles,
    // Users of Compose run it in the project's folder.
    shell: { ...shell, PWD: path.dirname(files[0]!) },
    warn,
  });
  const fromShell = loaded.shellVariables.filter((one) => !['PWD', 'HOME'].includes(one));
  if (fromShell.length > 0)
    warn(
      `${place}: these variables come from your shell: ${fromShell.join(', ')}. For the same result everywhere, set them under "variables".`,
    );
  const conversion = new Conversion(loaded, { ...rendering.site, namespace }, warn);
  variables.refuseEarlyUses(conversion);
  const roots = [rendering.fleetDirectory ?? [], files.map(path.dirname)].flat();
  const allowed = new Project(rendering.directory, rendering.ship, roots);
  const services = Object.entries(loaded.project.services);
  const refuseOutside = (at: KeyPath, localPath: string): void => {
    const fault = allowed.findOutside(localPath);
    if (fault !== null) conversion.refuse(at, `${fault}.`);
  };
  for (const [key, { build }] of services)
    if (build)
      for (const folder of [
        build.context,
        ...Object.values(build.additional_contexts ?? {}).filter(path.isAbsolute),
      ])
        refuseOutside(['services', key, 'build'], folder);
  for (const { file, service } of loaded.envFiles) if (service) refuseOutside(['services', service], file);
  if (services.length === 0)
    conversion.refuse(['services'], 'no service would run. Add one, or name a profile under "profiles".');
  for (const [key, service] of services)
    conversion.replaceService(key, await images.ofService(conversion, key, service));
  const mounts = planMounts(conversion, { kindOf, home: shell.HOME ?? homedir() });
  const privatePaths = [...rendering.privatePaths, ...loaded.envFiles.map(({ file }) => file)];
  const contents = readContents(conversion, [...mounts.values()].flat(), { images, privatePaths, allowed });
  const inputs = {
    conversion,
    mounts,
    fillers: fillersOf(mounts),
    shipping: new Shipping(conversion, contents),
    toolsImage: images.toolsImage,
  };
  const groups = convertProject(inputs);
  conversion.requireNoRefusal();
  const converted = conversion.manifests.map((one) => variables.toRules(one));
  const manifests = [...missingNamespaces([{ namespace }], []), ...converted];
  return {
    manifests,
    summary: summarize(groups, inputs),
    inputs: { loaded, files, mounted: [...contents.keys()] },
  };
}

async function filesAt(localPath: string, place: string): Promise<readonly string[]> {
  if (!['folder', 'empty'].includes(kindOf(localPath))) return [localPath];
  const files = await findComposeFiles(localPath);
  if (files.length > 0) return files;
  throw new BuildError(
    'recipe',
    `${place}: the folder ${localPath} has no compose.yaml: name the Compose file.`,
  );
}

/** Docker reads an override file by itself, and some projects have their ports only there. */
async function reportOverride(
  files: readonly string[],
  written: string,
  { place, directory, warn }: ComposeRendering,
): Promise<void> {
  const [main, override] = await findComposeFiles(path.dirname(files[0]!));
  if (main !== files[0] || override === undefined || files.includes(override)) return;
  const other = path.relative(directory, override).replaceAll(path.sep, '/');
  warn(
    `${place}: Docker would also read ${other}. To do so, write "compose: [${written}, ${other}]". If it is only for your computer, write "compose: [${written}]".`,
  );
}

/** Reads the files of secrets, configs and mounts, by their absolute paths. */
function readContents(
  conversion: Conversion,
  mounts: readonly Mount[],
  { images, privatePaths, allowed }: Pick<ComposeRendering, 'images' | 'privatePaths'> & { allowed: Project },
): ReadonlyMap<string, LocalContent> {
  const { project, loaded } = conversion;
  const defined = (section: 'secrets' | 'configs') =>
    Object.values(project.services)
      .flatMap((service) => service[section] ?? [])
      .flatMap(({ source }) => {
        const localPath = project[section][source]?.file;
        return localPath === undefined ? [] : { localPath, at: [section, source, 'file'] };
      });
  const mounted = mounts.flatMap(({ at, source }) =>
    source.kind !== 'volume' && source.localPath && (source.kind === 'shipped' || source.isSeeded)
      ? { at, localPath: source.localPath }
      : [],
  );
  const claimed = mounts.flatMap(({ source }) => (source.kind === 'claim' ? (source.localPath ?? []) : []));
  const excluded = new Set([
    ...privatePaths,
    ...claimed,
    ...defined('secrets').map(({ localPath }) => localPath),
  ]);
  const contents = new Map<string, LocalContent>();
  let leftBytes = images.inlineBytes;
  const read = (at: KeyPath, localPath: string): LocalContent => {
    const outside = allowed.findOutside(localPath);
    if (outside !== null) {
      conversion.refuse(at, `${outside}.`);
      return { files: [] };
    }
    const { hidden, keys } = findPrivate(localPath, excluded, allowed);
    const aboutKeys = allowed.findKeys(keys, 'Mount only what the service needs');
    if (aboutKeys !== null) conversion.refuse(at, `${aboutKeys}.`);
    if (hidden[0] === localPath)
      conversion.refuse(at, 'this has the keys or the secret of your site. Remove the mount.');
    const unexpected = hidden
      .filter((one) => !claimed.includes(one))
      .map((one) => path.relative(localPath, one));
    if (unexpected.length > 0)
      conversion.warn(
        at,
        `these may be private, and are left out: ${unexpected.slice(0, maxNamed).join(', ')}. If the service needs one, mount it by itself.`,
      );
    const files = readSmall(localPath, new Set(hidden), leftBytes);
    leftBytes -= (files ?? []).reduce((sum, { bytes }) => sum + bytes.length, 0);
    if (files !== null) return { files };
    const [inner] = hidden;
    if (inner === undefined)
      return { image: images.ofContent(loaded.placeOf(at), localPath, kindOf(localPath) !== 'file') };
    conversion.refuse(
      at,
      `the folder is large or has links, so it is shipped whole, but ${inner} must stay out. Mount only the folders that the service needs.`,
    );
    return { files: [] };
  };
  for (const { at, localPath } of [...defined('secrets'), ...defined('configs'), ...mounted])
    try {
      if (!contents.has(localPath)) contents.set(localPath, read(at, localPath));
    } catch (error) {
      if (!(error instanceof Error && 'errno' in error)) throw error;
      conversion.refuse(at, `it cannot be read (${messageOf(error)}). Correct the path or the permissions.`);
    }
  return contents;
}
