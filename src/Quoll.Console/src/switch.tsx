import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Refusal } from './api';
import { Dialog } from './dialog';
import { SignIn } from './signIn';
import { startWriting, stayReading, useUser } from './writing';

/** The deliberate step from reading to writing. */
export function Switch() {
  const { name, isKnown } = useUser(),
    [refusal, refuse] = useState<Refusal | null>(null);
  const start = () => startWriting().catch(refuse);
  return (
    <Dialog title="Change things for 15 minutes" close={stayReading}>
      <p class="second">
        You get the rights that the ACLs give to {isKnown && name ? name : 'this user'}, and no others. Write access
        expires automatically.
      </p>
      {name && isKnown ? (
        <div class="tools">
          <button class="button main" autofocus onClick={start}>
            Change things
          </button>
          <button class="button" onClick={stayReading}>
            Only read
          </button>
        </div>
      ) : (
        <SignIn action="Change things" next={start} />
      )}
      {/* The form says already that nobody knows this user. */}
      {refusal && (isKnown || refusal.code !== 'unknown-user') && (
        <p class="warn" role="alert">
          {refusal.message}
        </p>
      )}
    </Dialog>
  );
}

/** Takes the place of the sign-in, because no password would help. */
export const ChangesAreOff = ({
  close = stayReading,
  children,
}: {
  close?: () => void;
  children?: ComponentChildren;
}) => (
  <Dialog title="Changes are off" close={close}>
    <p class="second">
      This console is read-only. To allow changes, set <code>admin.console=write</code> in the server’s configuration,
      and restart the server.
    </p>
    {children}
    <div class="tools">
      <button class="button" autofocus onClick={close}>
        Close
      </button>
    </div>
  </Dialog>
);
