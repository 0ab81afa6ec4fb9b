import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Refusal } from './api';
import { Dialog } from './dialog';
import { SignIn } from './signIn';
import { startWriting, stayReading, useUser } from './writing';

/** The deliberate step from reading to writing. */
export function Switch() {
  const { name, isKnown, certificate } = useUser(),
    [refusal, refuse] = useState<Refusal | null>(null);
  const start = () => startWriting().catch(refuse);
  const hasPassword = name !== '' && name !== certificate && isKnown,
    owner = hasPassword ? name : certificate;
  return (
    <Dialog title="Enable editing for 15 minutes" close={stayReading}>
      <p class="second">
        {!name && !certificate && 'Sign in as a user who appears in an ACL, or as the superuser. '}You will have the
        same permissions as a client that logs in as {owner ?? 'that user'}.
      </p>
      {hasPassword ? (
        <div class="tools">
          <button class="button main" autofocus onClick={start}>
            Enable editing
          </button>
          <button class="button" onClick={stayReading}>
            Cancel
          </button>
        </div>
      ) : (
        <SignIn action="Enable editing" next={start} />
      )}
      {!owner && (
        <p class="third">
          If you ran <code>quoll serve --ensemble 3</code>, sign in as <code>super</code> with the password in{' '}
          <code>quoll-data/ensemble-3/superuser-password</code>.
        </p>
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
  <Dialog title="This console is read-only" close={close}>
    <p class="second">
      To allow editing, restart the server with <code>admin.console=write</code> in its <code>zoo.cfg</code>, or add{' '}
      <code>--set admin.console=write</code> to its <code>quoll serve</code> command.
    </p>
    {children}
    <div class="tools">
      <button class="button" autofocus onClick={close}>
        Close
      </button>
    </div>
  </Dialog>
);
