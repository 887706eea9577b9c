/** Chooses a mirror for each archive: the first candidate that has a file with Debian's signature. */
import { BuildError } from '../../../base/build-error.ts';
import type { ArchiveName } from '../package.ts';
import { parseAddress, withoutLogin } from './address.ts';
import { download, type Expected, MirrorError } from './download.ts';
import { type HostOptions, ignoresDates, readHostOptions } from './host-options.ts';
import type { Candidate } from './host-sources.ts';
import { type Release, release, verifyRelease } from './release.ts';
import { type MirrorSettings, readMirrorSettings, settingNames } from './settings.ts';

export interface Mirror extends Candidate {
  /** The archive's main suite. */
  readonly release: Release;
}

const archives = {
  debian: { suite: release, title: 'Debian' },
  'debian-security': { suite: `${release}-security`, title: "Debian's security updates" },
} as const;

export class Mirrors {
  readonly settings: MirrorSettings;
  #hostOptions: Promise<HostOptions> | HostOptions | undefined;
  readonly #found: Partial<Record<ArchiveName, Promise<Mirror>>> = {};

  constructor(settings = readMirrorSettings(), hostOptions?: HostOptions) {
    this.settings = settings;
    this.#hostOptions = hostOptions;
  }

  /** @throws BuildError `packages`, which says why each candidate was refused. */
  find(archive: ArchiveName): Promise<Mirror> {
    this.#found[archive] ??= this.#search(archive);
    return this.#found[archive];
  }

  /** Returns null if the build goes on without security updates. The caller must then warn. */
  async findSecurity(): Promise<Mirror | null> {
    const { skipsSecurity, candidates } = this.settings;
    if (skipsSecurity) return null;
    // As with released versions, a Debian host whose sources lack the security archive can build.
    const isOptional =
      (await this.find('debian')).kind === 'source' &&
      !candidates.some(({ archive, kind }) => archive === 'debian-security' && kind !== 'guess');
    return isOptional ? this.#tryCandidates('debian-security', []) : this.find('debian-security');
  }

  /** @throws MirrorError */
  async readRelease(url: string, suite: string): Promise<Release> {
    const file = await this.download(`${url}/dists/${suite}/InRelease`, null);
    return verifyRelease(file.toString(), suite, this.settings.keys);
  }

  /** @throws MirrorError */
  async download(url: string, expected: Expected | null): Promise<Buffer> {
    return download(url, expected, await this.#readHostOptions());
  }

  async allowsExpired(): Promise<boolean> {
    return this.settings.allowsExpired || ignoresDates(await this.#readHostOptions());
  }

  async #readHostOptions(): Promise<HostOptions> {
    this.#hostOptions ??= readHostOptions();
    return this.#hostOptions;
  }

  async #search(archive: ArchiveName): Promise<Mirror> {
    const refusals: Refusal[] = [];
    const found = (await this.#tryCandidates(archive, refusals)) ?? (await this.#ask(archive, refusals));
    if (found === null) throw new BuildError('packages', explainNoMirror(archive, refusals));
    return found;
  }

  async #tryCandidates(archive: ArchiveName, refusals: Refusal[]): Promise<Mirror | null> {
    const all = this.settings.candidates.filter((one) => one.archive === archive);
    if (archive === 'debian-security' && all[0]?.kind !== 'named') {
      // Many servers have the security archive beside the main one.
      const main = await this.find('debian');
      const beside: Candidate = { archive, url: `${main.url}-security`, origin: 'a guess', kind: 'guess' };
      const position = main.kind === 'named' ? 0 : all.findLastIndex(({ kind }) => kind === 'source') + 1;
      if (new URL(main.url).pathname !== '/') all.splice(position, 0, beside);
    }
    for (const candidate of all) {
      if (refusals.some(({ url }) => url === candidate.url)) continue;
      const found = await this.#try(candidate, refusals);
      if (found !== null) return found;
    }
    return null;
  }

  async #try(candidate: Candidate, refusals: Refusal[]): Promise<Mirror | null> {
    try {
      return {
        ...candidate,
        release: await this.readRelease(candidate.url, archives[candidate.archive].suite),
      };
    } catch (error) {
      if (!(error instanceof MirrorError)) throw error;
      refusals.push({ ...candidate, error });
      return null;
    }
  }

  /** Does not ask if the user has named a mirror already, or if the network is at fault. */
  async #ask(archive: ArchiveName, refusals: Refusal[]): Promise<Mirror | null> {
    const { ask, remember } = this.settings;
    if (ask === null || refusals.some(({ kind, error }) => kind === 'named' || error.code === 'network'))
      return null;
    const answer = await ask(
      `This computer names no mirror of ${archives[archive].title}. Debian's web site lists them. Trivet remembers your answer.\nAddress, such as https://HOST/${archive}: `,
    );
    if (answer === '') return null;
    const origin = 'your answer';
    const found = await this.#try(
      { archive, url: parseAddress(answer, origin), origin, kind: 'named' },
      refusals,
    );
    if (found !== null) remember(archive, found.url);
    return found;
  }
}

interface Refusal extends Candidate {
  readonly error: MirrorError;
}

function explainNoMirror(archive: ArchiveName, refusals: readonly Refusal[]): string {
  const { option, variable } = settingNames[archive];
  const { title } = archives[archive];
  return [
    refusals.length === 0
      ? `This computer names no mirror of ${title}.`
      : `No mirror of ${title} can be used:`,
    ...refusals.map(({ url, origin, error }) => `  ${withoutLogin(url)} (from ${origin}): ${error.message}`),
    ...(refusals.some(({ error }) => error.code === 'network')
      ? ['Check the network. If the cache has all packages, "trivet build --offline" needs no mirror.']
      : []),
    `Name a mirror with the variable ${variable}=https://HOST/${archive}, or with "trivet build ${option}". Debian's web site lists its mirrors.`,
    ...(archive === 'debian' ? [] : [`To build without security updates, use ${option} none.`]),
  ].join('\n');
}
