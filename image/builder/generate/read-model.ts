/**
 * Reads all API types. Kubernetes' types come from its Go sources, which must agree with its .proto files.
 * The other types come from our own .proto files.
 */
import { BuildError } from '../../base/build-error.ts';
import { modelOfPackage } from './go/model.ts';
import { readGoPackages } from './go/read.ts';
import type { PackageModel } from './model.ts';
import type { Swagger } from './openapi/document.ts';
import { compareWithProtos } from './protobuf/compare.ts';
import { readOwnPackages } from './protobuf/model.ts';
import { findMessage, readProtos } from './protobuf/read.ts';

/**
 * Returns the packages sorted by name.
 * @param goRoot the directory that contains `k8s.io/`.
 */
export async function readModel(goRoot: string, swagger: Swagger): Promise<readonly PackageModel[]> {
  const all = [...(await readGoModel(goRoot)), ...(await readOwnPackages(swagger))];
  return all.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Like `readModel`, without our own .proto files. */
export async function readGoModel(goRoot: string): Promise<readonly PackageModel[]> {
  const [packages, messages] = await Promise.all([readGoPackages(goRoot), readProtos(goRoot)]);
  const byPath = new Map(packages.map((item) => [item.path, item]));
  const isMessage = (path: string, name: string): boolean => findMessage(messages, path, name) !== null;
  const models = packages.map((item) => modelOfPackage(item, byPath, isMessage));
  const differences = models.flatMap((model, index) =>
    compareWithProtos(packages[index]!.path, model, messages),
  );
  if (differences.length > 0) {
    throw new BuildError(
      'damaged-input',
      `Kubernetes' types.go and generated.proto differ, so one of them was misread:\n  ${differences.slice(0, 10).join('\n  ')}`,
    );
  }
  return models;
}
