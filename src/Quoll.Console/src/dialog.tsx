import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Refusal } from './api';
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

export function Dialog({ title, close, children }: { title: string; close: () => void; children: ComponentChildren }) {
  return (
    <dialog ref={useDialog()} class="asks" aria-label={title} onClose={event => event.currentTarget.isConnected && close()}>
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

interface AskProps {
  title: string;
  action: string;
  /** Sends the change. The dialog closes if the server accepts it, unless the answer is false. */
  submit: () => Promise<unknown>;
  close: () => void;
  isReady?: boolean;
  isHarmful?: boolean;
  children: ComponentChildren;
}

/** Asks before a change, and stays open if the server refuses it. */
export function Ask({ title, action, submit, close, isReady = true, isHarmful = false, children }: AskProps) {
  const [refusal, refuse] = useState<Refusal | null>(null),
    [isBusy, busy] = useState(false);
  const send = async (event: Event) => {
    event.preventDefault();
    if (!isReady || isBusy) return;
    busy(true);
    refuse(null);
    try {
      if ((await submit()) !== false) return close();
    } catch (error) {
      refuse(error as Refusal);
    }
    busy(false);
  };
  return (
    <Dialog title={title} close={close}>
      <form class="stack" onSubmit={send}>
        {children}
        <WhyNot refusal={refusal} />
        <div class="tools">
          <button class={`button ${isHarmful ? 'harm' : 'main'}`} disabled={!isReady || isBusy}>
            {action}
          </button>
          {/* Enter alone must not do harm. */}
          <button class="button" type="button" autofocus={isHarmful} onClick={close}>
            Cancel
          </button>
        </div>
      </form>
    </Dialog>
  );
}
