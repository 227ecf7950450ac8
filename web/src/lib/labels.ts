// Shows the labels of the status. The daemon decides each word and level.
import type { Label } from './api.ts';

export interface Shown {
  /** The shape and colour: a name that Mark.svelte knows. */
  mark: string;
  word: string;
  /** The word with its note. */
  text: string;
}

/** A node of 0.7 or 0.8 sends no labels. Its states are shown as they are, and without a colour. */
export function shown({ label, state }: { label?: Label; state: string }): Shown {
  if (!label) return { mark: 'dot', word: state, text: state };
  const { word, note, level } = label;
  return { mark: level, word, text: note ? `${word} (${note})` : word };
}
