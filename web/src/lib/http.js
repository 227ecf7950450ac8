/** A node has answered, and says no. Any other error means that nobody has answered. */
export class Refusal extends Error {
  constructor(status, answer) {
    super(answer.error.Text);
    this.status = status;
    this.mistakes = answer.mistakes ?? [];
  }
}

/** Sends one request. Patience is the longest silence in ms: a slow line may take longer while it delivers. */
export async function send(url, { token, body, method = body ? 'POST' : 'GET', patience = 60_000, signal } = {}) {
  const silence = new AbortController();
  let timer;
  const heard = () => {
    clearTimeout(timer);
    timer = setTimeout(() => silence.abort(), patience);
  };
  try {
    heard();
    const response = await fetch(url, {
      method,
      cache: 'no-store',
      headers: token ? { Authorization: `Bearer ${token}` } : {},
      body: JSON.stringify(body),
      signal: AbortSignal.any([silence.signal, signal ?? silence.signal]),
    });
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let text = '';
    for (let piece; !(piece = await reader.read()).done; heard()) text += piece.value;
    const answer = JSON.parse(text);
    if (answer?.error && !response.ok) throw new Refusal(response.status, answer);
    if (!response.ok) throw new Error(response.statusText);
    return answer;
  } finally {
    clearTimeout(timer);
  }
}

export const sleep = (ms) => new Promise((wake) => setTimeout(wake, ms));
