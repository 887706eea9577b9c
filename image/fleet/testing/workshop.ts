/** A directory for one test, with keys, builds and an update source. */
import { cpSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { createKeyDirectory } from '../../builder/signing/key-directory.ts';
import { readSourceKeys } from '../../builder/signing/source-keys.ts';
import { type IndexOptions, noIndexOptions } from '../source/change-index.ts';
import { type Publication, publishUpdates } from '../source/publish.ts';
import { makeBuild, type SmallBuild } from './make-build.ts';
import { readSource } from './read-source.ts';

// Making keys takes a second, so they are made once, and each test gets a copy.
const made = path.join(t.testdir(), 'keys');
await createKeyDirectory(made, new Date());

export class Workshop {
  readonly keys: string;
  readonly source: string;
  /** The messages that `publishUpdates` has printed for the user. */
  readonly said: string[] = [];
  readonly #directory: string;

  constructor(t: Test) {
    this.#directory = t.testdir();
    this.keys = this.at('keys');
    this.source = this.at('updates');
    cpSync(made, this.keys, { recursive: true });
  }

  at(name: string): string {
    return path.join(this.#directory, name);
  }

  /** Makes a build with one small update. Returns its output directory. */
  async build(version: string, more: Partial<SmallBuild> = {}): Promise<string> {
    const directory = this.at(`out/${version}${more.content ?? ''}`);
    await makeBuild(directory, this.keys, { version, ...more });
    return directory;
  }

  async publish(
    images: readonly string[],
    indexOptions: Partial<IndexOptions> = {},
    { channel = 'stable', directory = this.source, keys = this.keys } = {},
  ): Promise<Publication> {
    return publishUpdates({
      directory,
      images,
      channel,
      keys: await readSourceKeys(keys),
      indexOptions: { ...noIndexOptions, ...indexOptions },
      say: (text) => void this.said.push(text),
    });
  }

  /** Returns the versions that machines find in the update source. */
  async versions(channel = 'stable'): Promise<string[]> {
    return (await readSource(this.source, channel)).versions.map(({ version }) => version);
  }
}
