/** The installation could not be written or started. The message says what to do. */
export class InstallError extends Error {
  override readonly name = 'InstallError';
}
