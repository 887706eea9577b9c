/** The context of a build. Each stage picks the fields that it needs, and gets the whole object. */
import type { Architecture } from '../base/architecture.ts';
import type { Cache } from '../base/cache/cache.ts';
import type { Progress } from '../base/progress.ts';
import type { Toolchain } from './binary/static/toolchain.ts';
import type { InputLock } from './packages/lock.ts';
import type { ImagePlan } from './plan/plan.ts';
import type { ParsedRecipe } from './recipe/parse.ts';
import type { Signer } from './signing/signer.ts';
import type { Tools } from './tools/tools.ts';

export interface BuildContext {
  /** The directory with Trivet's own sources. */
  readonly checkout: string;
  readonly cache: Cache;
  readonly offline: boolean;
  readonly recipeFile: string;
  /** The paths in the recipe are relative to this directory. */
  readonly recipeDirectory: string;
  /** The recipe, with the content of all files that it names. */
  readonly parsed: ParsedRecipe;
  readonly plan: ImagePlan;
  readonly architecture: Architecture;
  /** The date of all files, in seconds since 1970. */
  readonly sourceDateEpoch: number;
  /** Whether the image gets the programs and scripts that open an encrypted data partition. */
  readonly encryptsData: boolean;
  readonly signer: Signer;
  /** Signs and encrypts the update file. */
  readonly updateSigner: Pick<Signer, 'signFile' | 'updateKey'>;
  readonly lock: InputLock;
  /** The directory in the cache with the unpacked base packages. */
  readonly packageTree: string;
  /** The same for the recipe's extra packages and their dependencies, without base packages. Null if none. */
  readonly extraTree: string | null;
  readonly tools: Tools;
  readonly toolchain: Toolchain;
  /** A directory that only this build uses. */
  readonly workDirectory: string;
  readonly outputDirectory: string;
  /** Compress the output files only lightly. */
  readonly isQuick: boolean;
  readonly progress: Progress;
  readonly warn: (text: string) => void;
}
