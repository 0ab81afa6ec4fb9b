import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Refusal } from './api';
import { mayLeave, UNDER_WAY, useLeaving } from './leaving';
import { useUser } from './writing';

/** Opens a dialog as long as it is drawn. Closing it gives the focus back to where it was. */
export function useDialog() {
  const dialog = useRef<HTMLDialogElement>(null);
  // Before the next frame, so that no key that is typed meanwhile is lost.
  useLayoutEffect(() => {
    const opened = dialog.current!;
    opened.showModal();
    return () => opened.close();
  }, []);
  return dialog;
}

/** Stays open if `close` returns false. A browser does not let a page ignore Escape twice, so the dialog opens again. */
export function Dialog({ title, close, children }: { title: string; close: () => unknown; children: ComponentChildren }) {
  const onClose = ({ currentTarget: dialog }: { currentTarget: HTMLDialogElement }) => {
    if (dialog.isConnected && close() === false) dialog.showModal();
  };
  return (
    <dialog ref={useDialog()} class="asks" aria-label={title} onClose={onClose}>
      <h2 class="answer">{title}</h2>
      {children}
    </dialog>
  );
}

/** Why the server has refused a change. Nothing that was typed is lost, so the user can try again. */
export function WhyNot({ refusal }: { refusal: Refusal | null }) {
  const { until } = useUser(),
    isSolved = until > 0 && ['writing-ended', 'signed-out'].includes(refusal?.code ?? '');
  return (
    <p class="warn" role="alert">
      {!isSolved && refusal?.message}
    </p>
  );
}

interface AskProps<T> {
  title: string;
  action: string;
  /** Sends the change. The dialog closes if the server accepts it, unless the answer is false. */
  submit: () => Promise<T | false>;
  /** Gets the answer, unless the user has left the dialog's page. */
  done: (answer: T) => void;
  close: () => void;
  isReady?: boolean;
  isHarmful?: boolean;
  children: ComponentChildren;
}

/** Asks before a change. It stays open while its request is under way, and if the server refuses it. */
export function Ask<T>({ title, action, submit, done, close, isReady = true, isHarmful = false, children }: AskProps<T>) {
  const [refusal, refuse] = useState<Refusal | null>(null),
    [isBusy, busy] = useState(false),
    [hasText, setHasText] = useState(false),
    isShown = useLeaving(isBusy, hasText),
    focused = useRef<HTMLElement | null>(null);
  // The keys go on where they were before the request.
  useLayoutEffect(() => {
    if (!isBusy) focused.current?.focus();
  }, [isBusy]);
  const send = async (event: Event) => {
    event.preventDefault();
    if (!isReady || isBusy) return;
    focused.current = document.activeElement as HTMLElement;
    busy(true);
    refuse(null);
    try {
      const answer = await submit();
      if (answer !== false && isShown()) {
        close();
        return done(answer);
      }
    } catch (error) {
      refuse(error as Refusal);
    }
    busy(false);
  };
  const leave = () => mayLeave() && close();
  // A harmful dialog's only text is a confirmation.
  const note = ({ target }: Event) => {
    if (!isHarmful && /^(text|password)/.test((target as HTMLInputElement).type)) setHasText(true);
  };
  return (
    <Dialog title={title} close={() => !isBusy && leave()}>
      <form class="stack" onSubmit={send} onInput={note}>
        <div class="stack" inert={isBusy}>
          {children}
        </div>
        <WhyNot refusal={refusal} />
        <div class="tools">
          <button class={`button ${isHarmful ? 'harm' : 'main'}`} disabled={!isReady || isBusy}>
            {action}
          </button>
          {/* Enter alone must not do harm. */}
          <button class="button" type="button" autofocus={isHarmful} onClick={leave}>
            {isBusy ? 'Stop waiting…' : 'Cancel'}
          </button>
          <UnderWay isBusy={isBusy} />
        </div>
      </form>
    </Dialog>
  );
}

export const UnderWay = ({ isBusy }: { isBusy: boolean }) => (
  <span class="second" aria-live="polite">
    {isBusy && UNDER_WAY}
  </span>
);
