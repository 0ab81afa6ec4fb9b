import { useLayoutEffect, useRef } from 'preact/hooks';

// What would be lost if the user left the page now.

export const DISCARD = 'Discard what you have typed?';
export const UNDER_WAY = 'The request is under way, and cannot be cancelled.';

const questions = new Set<{ current: string }>();

const pending = () => [...questions].find(question => question.current)?.current;

/** Asks the user first, if something would be lost. */
export const mayLeave = () => !pending() || confirm(pending());

addEventListener('beforeunload', event => {
  if (pending()) event.preventDefault();
});

/** Guards a request or typed text while its component is drawn. The result says whether it still is. */
export function useLeaving(isBusy: boolean, hasText = false) {
  const question = useRef('');
  question.current = isBusy ? `${UNDER_WAY} Leave without its answer?` : hasText ? DISCARD : '';
  useLayoutEffect(() => {
    questions.add(question);
    return () => {
      questions.delete(question);
    };
  }, []);
  return () => questions.has(question);
}
