/** The error of the registry client, which the builder and the agent share. */

/** Its message continues a line that names the image. */
export class RegistryError extends Error {
  override readonly name = 'RegistryError';
}
