/** A printed link needs a tap, so that the preview in a messenger or a mail scanner does not use it up. */
import { useEffect, useState } from 'preact/hooks';
import { type Failure, session, signIn } from '../api.ts';
import { Command, Notice } from '../parts/blocks.tsx';

export function SignIn({
  link,
  isAutomatic,
  notice,
}: {
  link: string | undefined;
  isAutomatic: boolean;
  notice: string;
}) {
  const [failure, setFailure] = useState<Failure>();
  const [isBusy, setBusy] = useState(false);
  const open = async () => {
    setBusy(true);
    setFailure(await signIn(link ?? ''));
    setBusy(false);
  };
  useEffect(() => {
    document.title = 'Sign in · Trivet';
    if (isAutomatic) void open();
  }, []);
  const message = link === undefined ? notice : failure?.message;
  return (
    <main class="door">
      <img src="/icon.svg" alt="" width="64" height="64" />
      <h1>Trivet</h1>
      {message && <Notice>{message}</Notice>}
      {link !== undefined && failure?.code !== 401 ? (
        <>
          <p>See whether this site is well. This link works once, and nothing here can change the site.</p>
          <button type="button" class="primary" disabled={isBusy} onClick={open}>
            Open the dashboard
          </button>
        </>
      ) : (
        <>
          <p>To sign in, run this on your computer. Then open its link, or scan its QR code.</p>
          <Command
            text={`trivet dashboard${location.hostname === '127.0.0.1' ? '' : ` --server ${location.hostname}`}`}
          />
          {session.token !== '' && (
            <a class="link" href="#overview">
              Continue with your earlier session
            </a>
          )}
        </>
      )}
    </main>
  );
}
